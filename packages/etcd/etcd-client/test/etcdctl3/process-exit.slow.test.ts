// Tests how the etcdctl process exits on a signal, and how it reports the exit of a program that it
// ran.
import { once } from 'node:events';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { waitUntil } from '../support/clients.js';
import { longTimeouts, startEtcdctl } from '../support/etcdctl.js';
import { corralEtcd2, startServer } from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';

let server: RunningServer;
beforeAll(async () => void (server = await startServer(corralEtcd2)));
afterAll(() => server.stop());

function startCommand(...args: readonly string[]) {
  const variables = { ...longTimeouts, ETCDCTL_API: '3', ETCDCTL_ENDPOINTS: server.clientUrl };
  const child = startEtcdctl(args, { PATH: process.env['PATH'] ?? '', ...variables });
  let output = '';
  child.stdout.on('data', (data: Buffer) => (output += data.toString()));
  return { child, output: () => output, exited: once(child, 'exit') };
}

it.each(['SIGINT', 'SIGTERM'] as const)(
  'dies from %s when that signal interrupts a watch',
  async (signal) => {
    const { child, output, exited } = startCommand('watch', 'w', '--rev', '1');
    const put = startCommand('put', 'w', '1');
    await put.exited;
    await waitUntil('the change', () => output().includes('PUT\nw\n1\n'));
    child.kill(signal);

    expect(await exited).toEqual([null, signal]);
  },
);

it.each([
  [['sh', '-c', 'exit 7'], 7],
  [['sh', '-c', 'kill -9 $$'], 255],
  [['no-such-program'], 1],
])('exits from lock with a code that reflects how the program %j ended', async (program, code) => {
  expect(await startCommand('lock', 'L', '--', ...program).exited).toEqual([code, null]);
});
