// The addresses and listeners of Unix sockets, and the lock of a daemon. `UnixSockets` documents `daemonLock` and
// `shortenSocketPath`.
import { connect } from 'node:net';
import { systemErrorCode } from '../errors/errors.js';
import { currentSystem } from '../system/current-system.js';
import type { DaemonLock, SocketPath } from '../system/operating-system.js';

export function daemonLock(dir: string): DaemonLock {
  return currentSystem().unixSockets.daemonLock(dir);
}

export function shortenSocketPath(path: string): SocketPath {
  return currentSystem().unixSockets.shortenPath(path);
}

/**
 * Connects to `path` to find out whether a server listens there. Returns true if in doubt, for example after a
 * full backlog, denied permission or a lack of file descriptors. On macOS, a full backlog gives a wrong false,
 * because it is reported as ECONNREFUSED.
 */
export function mayBeListening(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ path }, () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', (error) => {
      resolve(!['ECONNREFUSED', 'ENOENT', 'ENOTSOCK'].includes(systemErrorCode(error) ?? ''));
    });
  });
}
