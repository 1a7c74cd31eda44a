// Tests when the pool gives up booting API servers for a test suite's flags.
import { expect, it, onTestFinished, vi } from 'vitest';
import { PooledServer } from '../src/pool/pooled-server.js';
import { ServerPool } from '../src/pool/server-pool.js';

/**
 * Returns whether each attempt succeeded. `failures[i]` says whether the first reset of the i-th
 * new server fails.
 */
async function acquireThreeTimes(failures: readonly boolean[]): Promise<boolean[]> {
  onTestFinished(() => void vi.restoreAllMocks());
  const remaining = [...failures];
  vi.spyOn(PooledServer.prototype, 'boot').mockResolvedValue();
  vi.spyOn(PooledServer.prototype, 'stop').mockResolvedValue();
  vi.spyOn(PooledServer.prototype, 'prepareFor').mockImplementation(() =>
    remaining.shift() === true ? Promise.reject(new Error('timeout')) : Promise.resolve(),
  );
  const options = { folder: 'unused', store: { delete: () => Promise.resolve() } };
  const pool = new ServerPool(options as unknown as ConstructorParameters<typeof ServerPool>[0]);
  const spec = { key: 'a', binary: '', flags: [], variables: {} };
  const servers = [];
  for (let i = 0; i < 3; i += 1) {
    servers.push(await pool.acquire(spec, '.', new AbortController().signal));
  }
  await pool.close();
  return servers.map((server) => server !== undefined);
}

it('boots another server if a new server fails its first reset', async () => {
  expect(await acquireThreeTimes([true, false, true])).toEqual([true, true, true]);
});

it('stops booting servers after two in a row fail their first reset', async () => {
  expect(await acquireThreeTimes([true, true])).toEqual([false, false, false]);
});
