// Stores for tests: an in-process member, and a real etcd if one is installed.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { poll, randomPrng, silentLogger, systemClock } from '@corral/kit';
import { rawFetch, freePorts, reportNotTested } from '@corral/kit/testing';
import { startEmbeddedStore } from '@corral/kv-raft';

export type TestStore = { readonly url: string; stop(): Promise<void> };

const etcdPath = '/usr/bin/etcd';
export const stores: readonly (readonly [name: string, start: () => Promise<TestStore>])[] = [
  ['Corral store', startCorralStore],
  ...(isEtcdInstalled() ? [['etcd', startEtcd] as const] : []),
];

function isEtcdInstalled(): boolean {
  const exists = existsSync(etcdPath);
  if (!exists) reportNotTested(`skipping the comparison with etcd, because ${etcdPath} is missing`);
  return exists;
}

export async function startCorralStore(): Promise<TestStore> {
  const dataDir = mkdtempSync(join(tmpdir(), 'corral-witness-'));
  const store = await startEmbeddedStore({
    dataDir,
    clock: systemClock,
    prng: randomPrng(),
    logger: silentLogger,
    pid: process.pid,
    enableV3: true,
    onFatal: (error) => {
      throw error;
    },
  });
  const stop = async (): Promise<void> => {
    await store.close();
    rmSync(dataDir, { recursive: true, force: true, maxRetries: 3 });
  };
  await waitUntilPublished(store.clientUrl);
  await waitForClusterVersion(store.clientUrl);
  return { url: store.clientUrl, stop };
}

async function startEtcd(): Promise<TestStore> {
  const dataDir = mkdtempSync(join(tmpdir(), 'corral-witness-'));
  const [client = 0, peer = 0] = await freePorts(2);
  const [url, peerUrl] = [`http://127.0.0.1:${client}`, `http://127.0.0.1:${peer}`];
  const args = ['--name', 'm1', '--data-dir', dataDir, '--enable-v2', '--unsafe-no-fsync'];
  args.push('--listen-client-urls', url, '--advertise-client-urls', url);
  args.push('--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl);
  args.push('--initial-cluster', `m1=${peerUrl}`);
  args.push('--heartbeat-interval', '10', '--election-timeout', '50');
  const child = spawn(etcdPath, args, { stdio: 'ignore', env: { PATH: process.env['PATH'] } });
  const exited = once(child, 'exit');
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
    rmSync(dataDir, { recursive: true, force: true });
  };
  await waitUntilPublished(url);
  await waitForClusterVersion(url);
  return { url, stop };
}

/**
 * Waits until the member list includes the member's client URL. A member starts serving before it
 * publishes that URL. The URL's value is not checked, since its port may be 0.
 */
async function waitUntilPublished(url: string): Promise<void> {
  const isUp = async (): Promise<true | undefined> => {
    const response = await rawFetch(`${url}/v2/members`).catch(() => undefined);
    return response?.body.includes('"clientURLs":["') === true ? true : undefined;
  };
  await poll(isUp, { clock: systemClock, what: `${url} to be published`, timeoutMs: 30_000 });
}

/** Setting the cluster version is the last write of a start. It must not take a v2 index during a test. */
async function waitForClusterVersion(url: string): Promise<void> {
  const isSet = async (): Promise<true | undefined> => {
    const { body } = await rawFetch(`${url}/version`);
    const { etcdserver, etcdcluster } = JSON.parse(body) as Record<string, string>;
    return etcdcluster === etcdserver?.replace(/\d+$/, '0') || undefined;
  };
  await poll(isSet, {
    clock: systemClock,
    what: `the cluster version of ${url}`,
    timeoutMs: 30_000,
  });
}
