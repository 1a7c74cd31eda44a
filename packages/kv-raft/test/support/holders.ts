// Processes that hold a folder, or did so once, for tests of who gets it next.
import { EventEmitter } from 'node:events';
import { linkSync, symlinkSync } from 'node:fs';
import net, { createServer } from 'node:net';
import type { Server } from 'node:net';
import { join } from 'node:path';
import type { ManualClock } from '@corral/kit/testing';
import { replace } from './replace.js';

/** The remains of a killed process: its claim, and a socket where nobody listens. Its sign's name. */
export async function leaveDead(folder: string, name = 'dead'): Promise<string> {
  const sign = `.corral-lock.7.1.${name}.socket`;
  const server = createServer().listen(join(folder, 'live'));
  await new Promise((resolve) => server.once('listening', resolve));
  // Closing removes the name that it was given, not this one.
  linkSync(join(folder, 'live'), join(folder, sign));
  await new Promise((resolve) => server.close(resolve));
  symlinkSync(sign, join(folder, '.corral-lock.holder'));
  return sign;
}

/** Until the test ends no socket can be made, as on many file systems that machines share. */
export function withoutSockets(): void {
  replace(net, 'createServer', () => () => {
    const server = new EventEmitter();
    const listen = (): void => void server.emit('error', new Error('EOPNOTSUPP'));
    return Object.assign(server, { listen }) as unknown as Server;
  });
}

/** What becomes of `work` as time passes; `onStep` comes every quarter of a second of it. */
export async function passing<T>(
  clock: ManualClock,
  work: Promise<T>,
  meanwhile: () => unknown = () => undefined,
): Promise<T> {
  const settled = work.then(
    () => true,
    () => true,
  );
  const nextTurn = (): Promise<boolean> =>
    new Promise((resolve) => setImmediate(() => resolve(false)));
  while (!(await Promise.race([settled, nextTurn()]))) {
    await meanwhile();
    await clock.advance(250);
  }
  return work;
}
