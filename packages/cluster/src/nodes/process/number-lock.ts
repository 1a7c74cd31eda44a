// Locks a cluster number across the host. Clusters in different homes do not know of each other,
// but share the loopback addresses. The lock is an abstract Unix socket, which has the same scope
// as those addresses (the network namespace) and disappears when its process exits.
import { connect, createServer } from 'node:net';
import type { Server } from 'node:net';

/** The command that creates a cluster (`maker`) holds the number until the daemon (`keeper`) locks it. */
type LockOwner = 'maker' | 'keeper';

/** Acquires the lock and returns its server, or undefined if another process holds it. */
export function lockClusterNumber(number: number, owner: LockOwner): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.unref();
    server.once('error', () => resolve(undefined));
    server.listen({ path: lockSocketName(number, owner) }, () => resolve(server));
  });
}

export function isLockedByDaemon(number: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ path: lockSocketName(number, 'keeper') });
    socket.once('error', () => resolve(false));
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
  });
}

/**
 * Pads the name to the maximum length, because Node.js 20 pads shorter names with zeros and later
 * versions do not.
 */
function lockSocketName(number: number, owner: LockOwner): string {
  return `\0corral-addresses-127.${number}-${owner}`.padEnd(108, '.');
}
