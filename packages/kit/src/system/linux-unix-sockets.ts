// Unix sockets on Linux. A daemon's abstract socket is also its lock, so no stale file is ever left behind.
import { createHash } from 'node:crypto';
import { closeSync, constants, openSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { findInodeOwner } from './linux-sockets.js';
import type { DaemonLock, SocketPath, UnixSockets } from './operating-system.js';

const pathBytesMax = 107;

export const linuxUnixSockets: UnixSockets = { daemonLock, shortenPath };

function daemonLock(dir: string): DaemonLock {
  const hash = createHash('sha256').update(dir).digest('hex');
  // Pad the name to the maximum length, because running daemons of earlier releases listen on that address.
  const socketPath = `\0corral-${hash}`.padEnd(pathBytesMax + 1, '.');
  return {
    socketPath,
    acquire: () => ({ release: () => undefined }),
    findUnreachableHolder: () => undefined,
    verifyListener(isDaemon) {
      const inode = findListeningInode(socketPath);
      const pid = inode === undefined ? undefined : findInodeOwner(inode);
      if (pid === undefined) return undefined;
      const user = tryOrUndefined(() => statSync(`/proc/${pid}`).uid);
      const isTrustedUser = user === 0 || user === tryOrUndefined(() => statSync(dir).uid);
      return isTrustedUser && isDaemon(pid) ? inode : undefined;
    },
  };
}

function shortenPath(path: string): SocketPath {
  if (path.startsWith('\0') || Buffer.byteLength(path) <= pathBytesMax)
    return { path, release: () => undefined };
  const dirFd = openSync(dirname(path), constants.O_RDONLY | constants.O_DIRECTORY);
  return { path: `/proc/self/fd/${dirFd}/${basename(path)}`, release: () => closeSync(dirFd) };
}

/**
 * Accepted connections appear in /proc/net/unix under the same name as the listening socket, and
 * differ in their flags. See proc_net_unix(5).
 */
function findListeningInode(name: string): string | undefined {
  const table = tryOrUndefined(() => readFileSync('/proc/net/unix', 'latin1').split('\n')) ?? [];
  for (const line of table) {
    const [, , , flags, , , inode, path] = line.split(/\s+/);
    if (flags === '00010000' && path === name.replace('\0', '@')) return inode;
  }
  return undefined;
}
