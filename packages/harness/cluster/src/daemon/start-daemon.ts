// Starts a cluster's daemon as a background process in its own session, so that Ctrl-C and terminal
// hangups do not reach it.
import { spawn } from 'node:child_process';
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { ClusterError, poll, processWaits, systemClock, tryOrUndefined } from '@corral/kit';
import type { Wait } from '@corral/kit';
import { findInstallation, requirePrograms } from '../model/installation/installation.js';
import { findWorkingTreeDir, readRecordsText } from '../model/installation/store-code.js';
import { capabilitiesOf } from '../model/runtime/capabilities.js';
import type { ClusterState } from '../model/state/cluster-state.js';
import { bootTimeoutMs } from '../model/runtime/boot-timeout.js';
import { readExitReason } from './exit-log.js';
import { isDaemonListening } from './rpc/control-socket.js';

/**
 * `up` creates a new cluster, `start` starts a stopped one, and `adopt` attaches to nodes that are
 * running without a daemon.
 */
type DaemonMode = 'up' | 'start' | 'adopt';

const stallAfterMs = 15_000;

/**
 * Resolves when a daemon is listening for the cluster. Throws ClusterError E_INSTALLATION, or
 * E_FAILED with the reason from the daemon's log.
 */
export async function startDaemon(state: ClusterState, mode: DaemonMode): Promise<void> {
  const { hasImage } = capabilitiesOf(state.readPlan());
  if (!hasImage) requirePrograms();
  const installation = findInstallation();
  // Record the sources of the nodes' programs. For containers, do so only at the first boot, because they
  // keep those programs. The record is only used to warn about outdated code, so errors such as a full disk
  // are ignored.
  const tree = findWorkingTreeDir(installation);
  if (tree !== undefined && (!hasImage || mode === 'up'))
    tryOrUndefined(() => writeFileSync(state.buildRecordsFile, readRecordsText(tree)));
  const log = openSync(state.daemonLog, 'a', 0o600);
  const child = spawn(process.execPath, [installation.keeper, state.dir, mode], {
    detached: true,
    stdio: ['ignore', 'ignore', log],
  });
  closeSync(log);
  let exitMessage: string | undefined;
  child.once('exit', (code) => {
    const reason = readExitReason(state, child.pid) ?? state.lastDaemonLogLines(3).join('\n');
    exitMessage = `the cluster daemon exited with ${code ?? 'a signal'}: ${reason}`;
  });
  child.unref();
  const subject = `the cluster daemon of "${state.name}" to start`;
  const wait: Wait = {
    isInterruptible: mode === 'adopt',
    findStall: (elapsedMs) =>
      elapsedMs < stallAfterMs ? undefined : { subject, failsWhen: 'ending' },
  };
  await processWaits.track(wait, (signal) =>
    poll(
      async () => {
        // Any listening daemon will do, including one that a concurrent command started.
        if (await isDaemonListening(state)) return true;
        if (exitMessage !== undefined) throw new ClusterError('E_FAILED', exitMessage);
        return undefined;
      },
      {
        clock: systemClock,
        what: 'the cluster daemon to start',
        timeoutMs: bootTimeoutMs,
        intervalMs: 5,
        intervalMaxMs: 8,
        signal,
      },
    ),
  );
}
