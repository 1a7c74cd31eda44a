// A daemon's revision is a number that tells a command whether it can work with that daemon. The number is
// stored as the prefix of the daemon's secret. It is never stale, because the daemons of all releases write a
// new secret when they start.
import { randomBytes } from 'node:crypto';
import { ClusterError } from '@corral/kit';
import type { ClusterState } from '../../model/state/cluster-state.js';

/**
 * Increase this when a call, its parameters or its result change, or when a file that the daemon loads by
 * path moves. The next command then replaces the daemon. A rebuild alone replaces nothing.
 */
const revision = 11;
/** The length must not change, because the secret's file is overwritten in place. */
const secretLength = 32;
/** The calls that a daemon of any revision may get. Commands need them to list, export, stop and replace it. */
const stableCalls = ['undoing', 'heal', 'shutdown', 'status', 'faults', 'events'];

export function createSecret(): string {
  return `${revision}-${randomBytes(secretLength / 2).toString('hex')}`.slice(0, secretLength);
}

/**
 * Whether a daemon with an older revision wrote `secret`. The secrets of the first releases have no revision
 * prefix, and count as outdated.
 */
export function isOutdatedSecret(secret: string): boolean {
  return Number(/^(\d+)-/.exec(secret)?.[1] ?? 0) < revision;
}

/**
 * Throws ClusterError E_FAILED if the daemon that wrote `secret` is too old for `call`. Such a daemon would
 * ignore the parameters that it does not know, and might hit a whole node instead of one unit, for example.
 */
export function requireRevision(state: ClusterState, secret: string, call: string): void {
  if (stableCalls.includes(call) || !isOutdatedSecret(secret)) return;
  throw new ClusterError(
    'E_FAILED',
    `cannot send "${call}" to the daemon of "${state.name}", which an older release of Corral started`,
    {
      remedies: state.isTemporary
        ? ['wait for the command that booted this temporary cluster to finish, and run it again']
        : [
            `corral status -n ${state.name}  # replaces the daemon, which heals all faults`,
            'use replaceOutdatedDaemon() after Cluster.attach() in the test library',
          ],
    },
  );
}
