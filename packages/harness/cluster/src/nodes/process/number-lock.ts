// A host-wide lock on a cluster number, which determines the cluster's loopback addresses and its
// discovery port. Clusters in different Corral home directories share those addresses, but do not
// know of each other. The lock is an abstract Unix socket: like the addresses it belongs to the
// network namespace, and it disappears when its process exits.
import { createServer } from 'node:net';
import type { Server } from 'node:net';
import { mayBeListening } from '@corral/kit';

/**
 * Who holds the lock. `maker` is the command that creates the cluster, and holds the number until
 * the daemon (`keeper`) has locked it. Both strings are part of the socket name.
 */
type LockOwner = 'maker' | 'keeper';

/**
 * Locks a cluster number until the returned server is closed. Returns undefined if another process holds the
 * lock.
 */
export function lockClusterNumber(number: number, owner: LockOwner): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.unref();
    server.on('error', () => resolve(undefined));
    server.listen({ path: lockSocketName(number, owner) }, () => resolve(server));
  });
}

export function isLockedByDaemon(number: number): Promise<boolean> {
  return mayBeListening(lockSocketName(number, 'keeper'));
}

/**
 * Returns the name of the lock's abstract socket. It is padded to the maximum length, because Node.js 20 pads
 * shorter names with zeros and later versions do not.
 */
function lockSocketName(number: number, owner: LockOwner): string {
  return `\0corral-addresses-127.${number}-${owner}`.padEnd(108, '.');
}
