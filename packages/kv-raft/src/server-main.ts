// The process of a server: command line and environment in, a member or a proxy out, signals to an orderly
// end.
import { openSync, writeSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  dialMapFrom,
  dialVariable,
  errorMessage,
  joinOwner,
  jsonLogger,
  randomPrng,
  systemClock,
  trustedCertificates,
} from '@corral/kit';
import type { Logger } from '@corral/kit';
import type { ConfigFile } from './config/collect.js';
import { readConfig } from './config/config.js';
import { LogLevels, consoleLine } from './config/log-levels.js';
import type { LogPackage } from './config/log-levels.js';
import type { Program } from './config/program.js';
import { isEtcdData } from './etcd-data/recognise.js';
import { keepHeapRoom } from './heap-room.js';
import { stopGraceMs } from './member-life.js';
import { startMember } from './server.js';
import type { StartOptions } from './bootstrap/start-options.js';
import type { ServerConfig } from './config/config.js';
import type { MemberFolders } from './disk/data-dir.js';

/** A removed member goes on for a moment, so that the answer to the removal can leave. */
const removedGraceMs = 1_000;

/** With a file the settings are its. */
export async function runServer(program: Program, file?: ConfigFile): Promise<void> {
  const config = readOrExit(program, file);
  const levels = new LogLevels(config.logLevel, config.logPackageLevels);
  const loggerFor = loggersOf(config, levels);
  const logger = loggerFor('etcdmain');
  for (const notice of config.notices) logger.info(notice);
  for (const warning of config.warnings) logger.warn(warning);
  const server = new ServerProcess(logger);
  const graceMs = stopGraceMs(config.failover, config.electionMs);
  const options: StartOptions = {
    config,
    clock: systemClock,
    prng: randomPrng(),
    logger,
    loggerFor,
    setLogLevel: (level) => levels.setAll(level),
    dialMap: dialMapFrom(process.env[dialVariable]),
    trusted: () => trustedCertificates(process.env),
    pid: process.pid,
    commandLine: process.argv.slice(1),
    signal: server.signal,
    // Not before: V8 compiles anew what is loaded with other flags than it was compiled with.
    onRunning: (stop) => server.runs(() => stop({ graceMs })),
    onLoaded: () => keepHeapRoom(systemClock),
    onFatal: (error) => server.fail(error),
    onRemoved: (folders) => server.removed(config, folders),
  };
  try {
    server.started(await start(options, graceMs));
  } catch (error) {
    if (!server.signal.aborted) server.fail(error);
  }
}

/** A member or a proxy; gives what ends it. */
async function start(options: StartOptions, graceMs: number): Promise<Stop> {
  const started = await startMember(options);
  if (started.kind === 'member') return () => started.stop({ graceMs });
  const { runProxy } = await import('./proxy-mode.js');
  const proxy = await runProxy(options, started.peerUrls);
  return () => proxy.close();
}

function readOrExit(program: Program, file: ConfigFile | undefined): ServerConfig {
  const read = readConfig(process.argv.slice(2), process.env, program, file);
  if (read.kind !== 'exit') return read.config;
  process.stdout.write(read.stdout);
  process.stderr.write(read.stderr);
  process.exit(read.code);
}

type Stop = () => Promise<void>;

/** How the process ends: by a signal, with its owner, or because the server cannot go on. */
class ServerProcess {
  readonly #logger: Logger;
  readonly #stopping = new AbortController();
  readonly #owner: ReturnType<typeof joinOwner>;
  #stop: Stop = () => Promise.resolve();

  constructor(logger: Logger) {
    this.#logger = logger;
    process.on('SIGTERM', (signal) => this.#onSignal(signal));
    process.on('SIGINT', (signal) => this.#onSignal(signal));
    // The owner is gone (its end of the pipe closed): nothing may outlive it.
    this.#owner = joinOwner(process.env, () => process.exit(1));
  }

  /** Aborted when the end has begun. */
  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  /** From now on it can end in order. */
  runs(stop: Stop): void {
    this.#stop = stop;
  }

  started(stop: Stop): void {
    this.runs(stop);
    this.#owner.ready();
  }

  fail(error: unknown): void {
    this.#logger.error(errorMessage(error));
    this.#end(1);
  }

  /** The member is none any more. Its data is in these folders, which are not always those of `config`. */
  removed(config: ServerConfig, { dataDir, walDir }: MemberFolders): void {
    if (this.signal.aborted) return;
    this.#stopping.abort(new Error('this member was removed'));
    systemClock.setTimer(removedGraceMs, () => {
      this.#logger.error('the member has been permanently removed from the cluster');
      this.#logger.error('the data-dir used by this member must be removed.', {
        dataDir: resolve(dataDir),
        walDir: walDir === undefined ? undefined : resolve(walDir),
      });
      if (isEtcdData(config)) {
        this.#logger.error(
          `start a new member with another data-dir: ${config.dataDir} holds the data of a real etcd, ` +
            'which would be taken over again',
        );
      }
      void this.#stop().then(() => this.#end(config.removedExitCode));
    });
  }

  #onSignal(signal: NodeJS.Signals): void {
    if (this.signal.aborted) return;
    this.#stopping.abort(new Error('the server stops'));
    const name = signal === 'SIGINT' ? 'interrupt' : 'terminated';
    this.#logger.info(`received ${name} signal, shutting down...`);
    const die = (): void => {
      if (process.pid === 1) this.#end(0);
      // An orderly stop, then the death that was asked for: supervisors see the signal.
      process.removeAllListeners(signal);
      process.kill(process.pid, signal);
    };
    void this.#stop().then(die, die);
  }

  #end(code: number): void {
    this.#owner.close();
    process.exit(code);
  }
}

function loggersOf(config: ServerConfig, levels: LogLevels): (pkg: LogPackage) => Logger {
  const writeLine = writerTo(config.logOutputs);
  const write =
    config.logFormat === 'json' ? writeLine : (line: string) => writeLine(consoleLine(line));
  return (pkg) =>
    jsonLogger({
      clock: systemClock,
      write,
      enabled: (level) => levels.isOn(pkg, level),
      fields: { pkg },
    });
}

/** Ends the process for a file that cannot be written. */
function writerTo(outputs: readonly string[]): (line: string) => void {
  const writers = outputs.map((output) => {
    if (output === 'stderr') return (line: string) => void process.stderr.write(line);
    if (output === 'stdout') return (line: string) => void process.stdout.write(line);
    const file = openLog(output);
    return (line: string) => void writeSync(file, line);
  });
  return (line) => {
    for (const one of writers) one(line);
  };
}

function openLog(path: string): number {
  try {
    return openSync(path, 'a', 0o600);
  } catch (error) {
    process.stderr.write(`cannot write the log that -log-outputs names: ${errorMessage(error)}\n`);
    process.exit(1);
  }
}
