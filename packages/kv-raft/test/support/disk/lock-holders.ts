// Helpers for tests of the directory lock, which simulate current and former lock holders.
import { EventEmitter } from 'node:events';
import { linkSync, symlinkSync } from 'node:fs';
import net, { createServer } from 'node:net';
import type { Server } from 'node:net';
import { join } from 'node:path';
import { shortenSocketPath } from '@corral/kit';
import type { ManualClock } from '@corral/kit/testing';
import { replaceBuiltin } from '../replace-builtin.js';

/**
 * Creates the stale lock of a killed process: the holder symlink, and a socket that nothing listens
 * on. Returns the socket's file name.
 */
export async function createStaleLock(dir: string, name = 'dead'): Promise<string> {
  const socketName = `.corral-lock.7.1.${name}.socket`;
  const address = shortenSocketPath(join(dir, 'live'));
  const server = createServer().listen(address.path);
  await new Promise((resolve) => server.once('listening', resolve));
  // Closing the server unlinks only the path that it listened on, so this hard link survives.
  linkSync(join(dir, 'live'), join(dir, socketName));
  await new Promise((resolve) => server.close(resolve));
  address.release();
  symlinkSync(socketName, join(dir, '.corral-lock.holder'));
  return socketName;
}

/** Makes socket creation fail for the rest of the test, as it does on many network file systems. */
export function disableSockets(): void {
  replaceBuiltin(net, 'createServer', () => () => {
    const server = new EventEmitter();
    const listen = (): void => void server.emit('error', new Error('EOPNOTSUPP'));
    return Object.assign(server, { listen }) as unknown as Server;
  });
}

/** Makes every socket refuse connections, as macOS does when the backlog of a paused process is full. */
export function refuseConnections(): void {
  replaceBuiltin(net, 'connect', () => () => {
    const socket = new net.Socket();
    const error = Object.assign(new Error('ECONNREFUSED'), { code: 'ECONNREFUSED' });
    queueMicrotask(() => socket.emit('error', error));
    return socket;
  });
}

/** Advances `clock` in steps of 250 ms until `work` settles, and calls `onStep` before each step. */
export async function runWithClock<T>(
  clock: ManualClock,
  work: Promise<T>,
  onStep: () => unknown = () => undefined,
): Promise<T> {
  const settled = work.then(
    () => true,
    () => true,
  );
  const nextIteration = (): Promise<boolean> =>
    new Promise((resolve) => setImmediate(() => resolve(false)));
  while (!(await Promise.race([settled, nextIteration()]))) {
    await onStep();
    await clock.advance(250);
  }
  return work;
}
