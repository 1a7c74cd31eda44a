// Backs a fake cluster with a real single-member store, which also serves as its discovery registry.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EtcdClient } from '@corral/etcd-client';
import { randomPrng, silentLogger, systemClock } from '@corral/kit';
import { startEmbeddedStore } from '@corral/kv-raft';
import type { FakeSource } from './fake-source.js';

export async function addStore(source: FakeSource): Promise<{ close(): Promise<void> }> {
  const dataDir = await mkdtemp(join(tmpdir(), 'fake-store-'));
  const store = await startEmbeddedStore({
    dataDir,
    enableV3: true,
    clock: systemClock,
    prng: randomPrng(),
    logger: silentLogger,
    pid: process.pid,
    onFatal: (error) => {
      throw error;
    },
  });
  const url = store.clientUrl;
  source.useStore(url);

  const etcd = new EtcdClient({ endpoints: [url] });
  const { keys } = etcd;
  const { token, size, nodes } = source.plan;
  const registry = '/_etcd/registry';
  await keys.set(`${registry}/${token}/_config/size`, String(size));
  for (const { name, role, address } of nodes) {
    if (role !== 'central') continue;
    const id = Buffer.from(name.padEnd(8, '0')).toString('hex');
    await keys.set(`${registry}/${token}/${id}`, `${name}=http://${address}:2380`);
  }
  source.updateStatus({ v3: true, discovery: { url: `${url}/v2/keys${registry}`, token, size } });
  etcd.close();

  return {
    close: async () => {
      await store.close();
      await rm(dataDir, { recursive: true });
    },
  };
}
