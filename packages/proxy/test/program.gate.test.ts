// Runs the etcd-proxy program, to test how it depends on the limits and the working directory of its process.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import {
  makeTestDir,
  startNamedMember,
  startPeer,
  toMemberInfo,
  waitUntil,
} from './support/fixture.js';
import { RawClient } from './support/raw-client.js';

it.each([
  [25, 200],
  [16, 150],
])('admits %i clients with a limit of %i file descriptors', async (clientsMax, descriptorsMax) => {
  const member = await startNamedMember('served');
  const peer = await startPeer(() => [toMemberInfo(member.url, peer.url)]);
  const command = [
    process.execPath,
    join(import.meta.dirname, '../bin/etcd-proxy.js'),
    `-initial-cluster=n=${peer.url}`,
    '-listen-client-urls=http://127.0.0.1:0',
  ];
  const script = `ulimit -n ${descriptorsMax} && exec "$@"`;
  const child = spawn('/bin/sh', ['-c', script, 'sh', ...command], {
    cwd: makeTestDir(),
    env: {},
  });
  const closed = once(child, 'close');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await closed;
  });
  let log = '';
  child.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()));
  const readyPattern = /listening for client requests.*(http:[/\d.:]+)/;
  await waitUntil(() => readyPattern.test(log));
  const [, url = ''] = readyPattern.exec(log) ?? [];

  const clients = Array.from({ length: clientsMax + 5 }, () => new RawClient(url));
  await waitUntil(() => clients.filter(({ isClosed }) => isClosed).length >= 5);
  for (const client of clients) client.send('GET');
  await waitUntil(() => clients.every(({ isClosed, text }) => isClosed || text !== ''));

  expect(clients.filter(({ text }) => text !== '')).toHaveLength(clientsMax);
});

it('exits if its data directory is relative to a deleted directory', async () => {
  const member = await startNamedMember('served');
  const peer = await startPeer(() => [toMemberInfo(member.url, peer.url)]);
  const command = [
    process.execPath,
    join(import.meta.dirname, '../bin/etcd-proxy.js'),
    `-initial-cluster=n=${peer.url}`,
    '-listen-client-urls=http://127.0.0.1:0',
    '-data-dir=data',
  ];
  // The limit on processor time ends a proxy that spins.
  const script = 'ulimit -t 10 && mkdir cwd && cd cwd && rmdir ../cwd && exec "$@"';
  const child = spawn('/bin/sh', ['-c', script, 'sh', ...command], { cwd: makeTestDir() });
  onTestFinished(() => void child.kill('SIGKILL'));

  const [exit, log] = await Promise.all([once(child, 'exit'), readText(child.stderr)]);

  expect(exit).toEqual([1, null]);
  expect(log).toMatch(/cannot write data\/proxy\/cluster.*the working directory has been deleted/);
});
