// A store for the tests of other packages: a real in-process member, and a client connected to it.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EtcdClient } from '@corral/etcd-client';
import { randomPrng, silentLogger, systemClock } from '@corral/kit';
import { startEmbeddedStore } from '../embedded.js';

export type TestStore = {
  readonly client: EtcdClient;
  /** Stops the store and deletes its data. */
  close(): Promise<void>;
};

export async function startTestStore(): Promise<TestStore> {
  const dataDir = mkdtempSync(join(tmpdir(), 'corral-test-store-'));
  const store = await startEmbeddedStore({
    dataDir,
    clock: systemClock,
    prng: randomPrng(),
    logger: silentLogger,
    pid: process.pid,
    onFatal: (error) => {
      throw error;
    },
  });
  const client = new EtcdClient({ endpoints: [store.clientUrl] });
  return {
    client,
    async close() {
      client.close();
      await store.close();
      rmSync(dataDir, { recursive: true, force: true, maxRetries: 3 });
    },
  };
}
