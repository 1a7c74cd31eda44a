// Starts a cluster's keeper: one background process in a session of its own, so that Ctrl-C and
// hang-ups pass it by.
import { spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { ClusterError, poll, systemClock } from '@corral/kit';
import { findInstallation, requirePrograms } from '../model/programs/installation.js';
import type { ClusterState } from '../model/home/state.js';
import { bootLimitMs } from '../model/runtime/time-limit.js';
import { hasKeeper } from './control.js';

/** For a new cluster, for one that was stopped, for one whose nodes run on without a keeper. */
type KeeperMode = 'up' | 'start' | 'adopt';

/**
 * Resolves when a keeper holds the cluster. Throws ClusterError E_FAILED with the end of its log, or
 * E_INSTALLATION.
 */
export async function startKeeper(state: ClusterState, mode: KeeperMode): Promise<void> {
  if (state.readPlan().runtime === 'process') requirePrograms();
  const log = openSync(state.keeperLog, 'a', 0o600);
  const child = spawn(process.execPath, [findInstallation().keeper, state.folder, mode], {
    detached: true,
    stdio: ['ignore', 'ignore', log],
  });
  closeSync(log);
  let early: string | undefined;
  child.once('exit', (code) => {
    const end = state.lastKeeperLines(3).join('\n');
    early = `the cluster daemon exited with ${code ?? 'a signal'}: ${end}`;
  });
  await poll(
    async () => {
      // Another command's keeper may have been quicker: it holds the cluster as well as ours would.
      if (await hasKeeper(state)) return true;
      if (early !== undefined) throw new ClusterError('E_FAILED', early);
      return undefined;
    },
    {
      clock: systemClock,
      what: 'the cluster daemon to start',
      timeoutMs: bootLimitMs,
      intervalMs: 5,
      intervalMaxMs: 20,
    },
  );
  child.unref();
}
