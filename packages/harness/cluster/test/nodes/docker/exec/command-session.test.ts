import { Duplex, PassThrough } from 'node:stream';
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { CommandSession } from '../../../../src/nodes/docker/exec/command-session.js';

/** Each request takes the next reaction. A response names its shell, and arrives byte by byte. */
function createSession(...reactions: ('respond' | 'exit' | 'hang')[]) {
  const clock = new ManualClock();
  let shellCount = 0;
  const connect = () => {
    const response = Buffer.from(`shell № ${++shellCount}\n\u000012\n`);
    const stdout = new PassThrough();
    const socket = new Duplex({
      read: () => undefined,
      write(_chunk, _encoding, callback) {
        const reaction = reactions.shift();
        if (reaction === 'respond') for (const byte of response) stdout.write(Buffer.of(byte));
        if (reaction === 'exit') this.push(null);
        callback();
      },
    });
    return Promise.resolve({ socket: socket.resume(), stdout });
  };
  return { clock, session: new CommandSession({ command: 'units', connect, clock }) };
}

it('reuses its shell', async () => {
  const { session } = createSession('respond', 'respond');
  await session.run();

  expect(await session.run()).toEqual({ code: 12, stdout: 'shell № 1\n', stderr: '' });
});

it.each(['exit', 'hang'] as const)('retries in a new shell after: %s', async (reaction) => {
  const { session, clock } = createSession('respond', reaction, 'respond');
  await session.run();

  const result = session.run();
  if (reaction === 'hang') await clock.advance(30_000);

  expect((await result).stdout).toBe('shell № 2\n');
});

it('rejects if a new shell exits, and recovers at the next run', async () => {
  const { session } = createSession('exit', 'respond');

  await expect(session.run()).rejects.toThrow('the shell that runs units has exited');
  expect((await session.run()).stdout).toBe('shell № 2\n');
});

it('gives up on a shell that does not start, and closes it if it starts late', async () => {
  const clock = new ManualClock();
  const socket = new PassThrough();
  const connect = () => clock.sleep(40_000).then(() => ({ socket, stdout: new PassThrough() }));
  let failure = '';
  new CommandSession({ command: 'units', connect, clock })
    .run()
    .catch((error: unknown) => (failure = String(error)));

  await clock.advance(31_000);
  expect(failure).toContain('did not start in time');
  await clock.advance(10_000);

  expect(socket.destroyed).toBe(true);
});
