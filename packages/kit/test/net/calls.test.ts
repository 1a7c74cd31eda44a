// Tests of RPC over a Unix socket. The cluster daemon's use of it is tested with the daemon.
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sendCall, serveCalls } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'corral-calls-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

it('supports a socket path longer than the kernel limit, and reports ENOENT while it is missing', async () => {
  const folder = join(newFolder(), 'long'.repeat(30));
  const path = join(folder, 'socket');
  const ask = () => sendCall(path, () => ({ method: 'echo', params: { word: 'hello' } }));

  await expect(ask()).rejects.toThrow('ENOENT');
  mkdirSync(folder);
  const server = await serveCalls(path, ({ params }) => Promise.resolve(params));
  expect(await ask()).toEqual({ word: 'hello' });
  await server.close();
  await expect(ask()).rejects.toThrow('ENOENT');
});

it.each(['hello\n', '[1,2]\n'])(
  'responds with an error to the invalid request %j if the server has no secret',
  async (line) => {
    const path = join(newFolder(), 'socket');
    const server = await serveCalls(path, () => Promise.resolve(null));
    onTestFinished(() => server.close());
    const socket = connect(path);
    let answer = '';
    socket.on('data', (data) => (answer += data.toString()));

    socket.write(line);
    await new Promise((resolve) => socket.once('close', resolve));

    expect(answer).toContain('this is not a valid request');
  },
);

it('delivers no more events after the caller cancels', async () => {
  const path = join(newFolder(), 'socket');
  const server = await serveCalls(path, (_, { emit }) => {
    for (const event of [1, 2, 3]) emit(event);
    return Promise.resolve(null);
  });
  onTestFinished(() => server.close());
  const caller = new AbortController();
  const events: unknown[] = [];
  const onEvent = (event: unknown): void => {
    events.push(event);
    caller.abort();
  };

  const call = sendCall(path, () => ({ method: 'count', params: {} }), {
    onEvent,
    signal: caller.signal,
  });

  await expect(call).rejects.toThrow('cancelled');
  expect(events).toEqual([1]);
});

it('responds to a caller that half-closes the connection after its call', async () => {
  const path = join(newFolder(), 'socket');
  const server = await serveCalls(path, async () => {
    await new Promise((resolve) => setImmediate(resolve));
    return 'here';
  });
  onTestFinished(() => server.close());
  const socket = connect(path);
  let answer = '';
  socket.on('data', (data) => (answer += data.toString()));

  socket.end(`${JSON.stringify({ method: 'ask' })}\n`);
  await once(socket, 'close');

  expect(JSON.parse(answer)).toEqual({ kind: 'result', result: 'here' });
});

it('sends neither the secret nor the call to a server that gives no proof', async () => {
  const path = join(newFolder(), 'socket');
  const heard: string[] = [];
  const stranger = createServer((socket) => {
    socket.on('data', (data) => heard.push(data.toString()));
  });
  stranger.listen(path);
  await once(stranger, 'listening');
  onTestFinished(() => void stranger.close());
  const proof = { secret: () => 's3cret', withinMs: 50 };

  const call = sendCall(path, () => ({ method: 'ask', params: {}, secret: 's3cret' }), { proof });

  await expect(call).rejects.toMatchObject({ code: 'E_UNPROVEN' });
  expect(heard).toEqual([expect.stringMatching(/^\{"challenge":"[0-9a-f]{64}"\}\n$/)]);
});
