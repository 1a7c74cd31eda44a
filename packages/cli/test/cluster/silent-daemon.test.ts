// Tests commands against a daemon that accepts connections, but never responds.
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { Cluster, daemonLiveness } from '@corral/cluster';
import { daemonLock, mayBeListening, processWaits } from '@corral/kit';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const cloudConfig = { file: 'own.yaml', text: '#cloud-config\n' };
const node = { name: 'n1', hostname: 'n1', role: 'central', number: 1, address: '127.7.0.1' };
const nodes = [{ ...node, cloudConfig, environment: {}, store: {} }];
const plan = { schema: 1, name: 'demo', runtime: 'process', number: 7, size: 1, nodes };

afterEach(() => void vi.restoreAllMocks());

/** The daemon is of an older release, and appears to have been silent for `silentMs`. */
async function createCluster(silentMs: number) {
  const home = createTempHome(onTestFinished);
  const cluster = new Cluster(home, 'demo');
  const dir = cluster.folder;
  mkdirSync(dir, { recursive: true });
  writeFileSync(join(dir, 'plan.json'), JSON.stringify(plan));
  writeFileSync(join(dir, 'secret'), 'a'.repeat(32));
  const lock = daemonLock(dir).acquire();
  const server = createServer((socket) => socket.on('error', () => undefined).resume());
  server.on('connection', (socket) => onTestFinished(() => void socket.destroy()));
  await once(server.listen({ path: daemonLock(dir).socketPath }), 'listening');
  onTestFinished(() => {
    server.close();
    lock.release();
  });
  vi.spyOn(daemonLiveness(dir), 'silentMs', 'get').mockReturnValue(silentMs);
  const interruption = new AbortController();
  const environment = { TMPDIR: home, DOCKER_HOST: `unix://${join(home, 'none.sock')}` };
  const corral = (line: string) =>
    runInProcess(line.split(' '), { home, environment, signal: interruption.signal });
  return { cluster, server, corral, interruption };
}

it('lists the cluster after 10 s, without claiming to know its state', async () => {
  const { corral } = await createCluster(10_000);
  const [table, json] = await Promise.all([corral('ls'), corral('ls -o json')]);
  expect(table.stdout).toMatch(/^demo +process +unknown +\? +\? /m);
  expect(JSON.parse(json.stdout)).toMatchObject([
    { name: 'demo', state: 'degraded', unresponsive: true, nodes: [] },
  ]);
});

it('lets gc skip the cluster after 10 s', async () => {
  const { corral } = await createCluster(10_000);
  expect((await corral('gc --dry-run')).stdout).toMatch(/^kept .*"demo" .*does not respond/m);
});

it('ends a watch that limits the silence', async () => {
  const { cluster } = await createCluster(10_000);
  const updates = cluster.watch({ silenceMsMax: 10_000 })[Symbol.asyncIterator]();
  await expect(updates.next()).rejects.toMatchObject({ code: 'E_TIMEOUT' });
});

it.each(['replaceOutdatedDaemon', 'stop'] as const)(
  'leaves the replacement lock free while %s waits',
  async (method) => {
    const { cluster, server } = await createCluster(120_000);
    const { socketPath } = daemonLock(join(cluster.folder, 'replacement'));
    const isLocked = once(server, 'connection').then(() => mayBeListening(socketPath));
    await expect(cluster[method]()).rejects.toMatchObject({ code: 'E_TIMEOUT' });
    expect(await isLocked).toBe(false);
  },
);

it('warns if an interruption leaves `down` incomplete', async () => {
  const { corral, server, interruption } = await createCluster(10_000);
  // A real signal also sets this flag. Without it, `down` would kill the daemon, which is this process.
  vi.spyOn(processWaits, 'isInterrupted', 'get').mockImplementation(
    () => interruption.signal.aborted,
  );
  server.on('connection', () => interruption.abort());
  const { code, stderr } = await corral('down demo --yes');
  expect(code).toBe(130);
  expect(stderr).toContain('"demo" may be partly removed; to finish: corral down demo');
});

it.each<[string, boolean, (cluster: Cluster) => Promise<unknown>]>([
  ['to heal faults', true, (cluster) => cluster.heal()],
  ['to check the fault', true, (cluster) => cluster.checkFault({ kind: 'discovery' })],
  ['to inject the fault', false, (cluster) => cluster.inject({ kind: 'discovery' })],
])('reports a slow call %s (interruptible: %s)', async (goal, isInterruptible, call) => {
  const { cluster } = await createCluster(0);
  vi.spyOn(daemonLiveness(cluster.folder), 'refresh').mockReturnValue();
  const track = vi.spyOn(processWaits, 'track').mockRejectedValue(new Error('not sent'));
  await expect(call(cluster)).rejects.toThrow('not sent');
  const wait = track.mock.lastCall?.[0];
  expect(wait?.isInterruptible).toBe(isInterruptible);
  expect(wait?.findStall(10_000)?.subject).toBe(`the cluster daemon of "demo" ${goal}`);
});
