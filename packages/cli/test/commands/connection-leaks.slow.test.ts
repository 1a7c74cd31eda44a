// Tests a cluster whose daemon has few file descriptors, while a client leaks connections.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { freePort } from '@corral/kit/testing';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const descriptorsMax = 400;
const home = createTempHome(afterAll);
let cluster: Cluster;
let localPort: number;

beforeAll(async () => {
  localPort = await freePort();
  const corral = join(import.meta.dirname, '../../bin/corral');
  const flags = `--runtime process --central 2 --workers 0 --port ${localPort}`;
  // This also lowers the hard limit, to which Node raises its soft limit.
  const line = `ulimit -n ${descriptorsMax} && exec "$0" up ${flags}`;
  execFileSync('sh', ['-c', line, corral], {
    env: { ...process.env, CORRAL_HOME: home },
    stdio: 'pipe',
  });
  cluster = Cluster.attach(home, 'default');
  return () => cluster.down();
});

/** Opens watches one at a time, until one is rejected. Returns a function that closes them. */
async function leakConnections(url: string, path = '/v2/keys/a?wait=true'): Promise<() => void> {
  const { hostname: host, port } = new URL(url);
  const abort = new AbortController();
  const release = (): void => abort.abort();
  onTestFinished(release);
  for (let isOpen = true; isOpen;) {
    isOpen = await new Promise<boolean>((resolve) => {
      const socket = connect({ host, port: Number(port), signal: AbortSignal.any([abort.signal]) });
      socket.on('error', () => undefined);
      socket.on('data', () => resolve(true)).on('close', () => resolve(false));
      socket.write(`GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`);
    });
  }
  return release;
}

const readLog = (): string => readFileSync(join(cluster.folder, 'keeper.log'), 'utf8');

async function expectWritable(url: string): Promise<void> {
  const put = async () => (await fetch(`${url}/v2/keys/b?value=1`, { method: 'PUT' })).ok;
  await expect.poll(put).toBe(true);
}

it.each([
  ['a client proxy', async () => (await cluster.endpoints())[0]!],
  ['a port on localhost', () => Promise.resolve(`http://127.0.0.1:${localPort}`)],
  ['a link between nodes', () => Promise.resolve(`http://127.${cluster.plan.number}.1.2:2379`)],
])('can restart a node while a client leaks connections to %s', async (_, findUrl) => {
  const url = await findUrl();
  const release = await leakConnections(url);

  await cluster.act('n1', 'restart');

  await cluster.waitFor.healthy();
  expect(readLog()).toContain('rejecting client connections');
  release();
  await expectWritable(url);
});

it('keeps running without any free descriptor, and says so', async () => {
  const { discovery, nodes } = await cluster.status();
  const pids = nodes.map(({ pid }) => pid);
  // The discovery service runs in the daemon, and has no limit of its own.
  const { pathname } = new URL(discovery!.url);
  const leak = () => leakConnections(discovery!.url, `${pathname}?wait=true`);
  const releases = [await leak()];

  // The daemon's idle connections to the members time out, which frees their descriptors.
  const isLogged = async () => {
    releases.push(await leak());
    return readLog().includes('has run out of file descriptors');
  };
  await expect.poll(isLogged).toBe(true);
  const readStatusError = async () => {
    releases.push(await leak());
    return (await runInProcess(['status'], { home })).stderr;
  };
  await expect.poll(readStatusError).toContain('may have run out of file descriptors');
  for (const release of releases) release();

  await expectWritable((await cluster.endpoints())[0]!);
  await cluster.waitFor.healthy();
  expect((await cluster.status()).nodes.map(({ pid }) => pid)).toEqual(pids);
});
