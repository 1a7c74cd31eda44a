// Runs a server process: reads the command line and the environment, starts a member or a proxy,
// and shuts it down gracefully on a signal.
import { resolve } from 'node:path';
import { initServerProcess, configOrExit } from '@corral/server-kit';
import type { ConfigFile, ProgramSpec } from '@corral/server-kit';
import { readConfig } from './config/config.js';
import { isEtcdData } from './etcd-data/detect.js';
import { tuneHeapGrowth } from './heap-growth.js';
import { stopGraceMs } from './member-lifecycle.js';
import { startMember } from './server.js';
import { shareWakeups } from './shared-wakeups.js';
import type { StartOptions } from './bootstrap/start-options.js';
import type { MemberDirs } from './disk/data-dir.js';

/** A removed member keeps running for this long, so that it can respond to the request that removed it. */
const removedGraceMs = 1_000;

/** If `file` is given, the settings come from that configuration file. */
export async function runServer(program: ProgramSpec, file?: ConfigFile): Promise<void> {
  const config = configOrExit(readConfig(process.argv.slice(2), process.env, program, file));
  const { server, context } = initServerProcess(config);
  const graceMs = stopGraceMs(config.failover, config.electionMs);
  const clock = shareWakeups(context.clock, config.heartbeatMs);
  const options: StartOptions = {
    ...context,
    clock,
    config,
    pid: process.pid,
    commandLine: process.argv.slice(1),
    onRunning: (stop) => server.runs(() => stop({ graceMs })),
    // Change V8's flags only after all modules have loaded. V8 rejects cached code if the flags
    // differ, and would have to recompile it.
    onLoaded: () => tuneHeapGrowth(clock),
    onFatal: (error) => server.fail(error),
    onRemoved: (dirs) =>
      server.exitLater({
        delayMs: removedGraceMs,
        code: config.removedExitCode,
        explain: () => explainRemoval(options, dirs),
      }),
  };
  try {
    server.started(await startMemberOrProxy(options, graceMs));
  } catch (error) {
    if (!server.signal.aborted) server.fail(error);
  }
}

/** Starts a member or a proxy, and returns a function that stops it. */
async function startMemberOrProxy(
  options: StartOptions,
  graceMs: number,
): Promise<() => Promise<void>> {
  const started = await startMember(options);
  if (started.kind === 'member') return () => started.stop({ graceMs });
  const { runProxy } = await import('@corral/proxy');
  const proxy = await runProxy(options, started.peerUrls);
  return () => proxy.close();
}

/**
 * Logs that the member was removed, and which directories to delete. After an import from etcd,
 * these can differ from the directories in `config`.
 */
function explainRemoval({ config, logger }: StartOptions, { dataDir, walDir }: MemberDirs): void {
  logger.error('the member has been permanently removed from the cluster');
  logger.error('the data-dir used by this member must be removed.', {
    dataDir: resolve(dataDir),
    walDir: walDir === undefined ? undefined : resolve(walDir),
  });
  if (isEtcdData(config)) {
    logger.error(
      `use a different data-dir for a new member: ${config.dataDir} contains the data of ` +
        'a real etcd, which would be imported again',
    );
  }
}
