// Tests clusters that start from the data of a real etcd. Every member gets the data, and faults
// and resets leave the source directory unchanged.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { reportNotTested } from '@corral/kit/testing';
import { test } from 'corral/vitest';
import type { TestSpec } from 'corral/vitest';
import { expect, onTestFinished } from 'vitest';
import { describeEachRuntime } from '../../support/each-runtime.js';

const repoRoot = join(import.meta.dirname, '../../..');
const hasEtcd = spawnSync('/usr/bin/etcd', ['--version']).status === 0;
if (!hasEtcd) reportNotTested("no /usr/bin/etcd: data import is tested only with Corral's members");

/**
 * The fixture is an etcd 3.6 data directory, recorded by
 * packages/kv-raft/test/etcd-data/newer-etcd.slow.test.ts.
 */
function createEtcdDataDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-imported-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const path = join(repoRoot, 'packages/kv-raft/test/fixtures/etcd-3.6-v3.json');
  const { files } = JSON.parse(readFileSync(path, 'utf8')) as {
    readonly files: Readonly<Record<string, string>>;
  };
  for (const [name, base64] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), gunzipSync(Buffer.from(base64, 'base64')));
  }
  return dir;
}

async function readLocalValue(url: string, key: string): Promise<string | undefined> {
  const post = async (path: string, body: object, headers = {}): Promise<unknown> => {
    const response = await fetch(`${url}/v3/${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
    });
    return response.json();
  };
  const login = await post('auth/authenticate', { name: 'root', password: 'pw' });
  const { token } = login as { readonly token: string };
  const range = { key: btoa(key), serializable: true };
  const rangeResponse = await post('kv/range', range, { Authorization: token });
  const [keyValue] =
    (rangeResponse as { readonly kvs?: readonly { readonly value: string }[] }).kvs ?? [];
  return keyValue === undefined ? undefined : atob(keyValue.value);
}

function computeChecksums(dir: string): string {
  return execFileSync('sh', ['-c', 'find . -type f | sort | xargs cksum'], { cwd: dir }).toString();
}

const importTest = test.extend('source', () => {
  const dir = createEtcdDataDir();
  return { dir, checksums: computeChecksums(dir) };
});

describeEachRuntime('a cluster on the %s runtime', (runtime) => {
  const stores =
    runtime === 'process' && hasEtcd ? (['corral', 'etcd'] as const) : (['corral'] as const);
  for (const store of stores) {
    const failover = store === 'corral' ? 'quick' : undefined;
    const it = importTest.extend('spec', ({ source }): TestSpec => ({
      runtime,
      store,
      workers: 1,
      failover,
      from: source.dir,
    }));

    it(`starts from imported data and returns to it after a reset (\`${store}\` store)`, async ({
      cluster,
      source,
    }) => {
      const urls = await cluster.endpoints();
      const values = await Promise.all(urls.map((url) => readLocalValue(url, 'a')));
      const { data } = await cluster.status();
      await cluster.kill('leader');
      await cluster.reset();
      const valuesAfterReset = await Promise.all(urls.map((url) => readLocalValue(url, 'a')));

      expect(values).toEqual(['3', '3', '3']);
      expect(valuesAfterReset).toEqual(values);
      expect(data).toMatchObject({
        path: source.dir,
        origin: 'etcd 3.6',
        v3: { keys: 2, leases: 1 },
      });
      expect(computeChecksums(source.dir)).toBe(source.checksums);
    });
  }
});
