// Tests clusters that start from the data of a real etcd. Every member gets the data, and faults
// and resets leave the source directory unchanged.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { reportNotTested } from '@corral/kit/testing';
import { expect, onTestFinished } from 'vitest';
import { it, runtimes } from '../../support/fixtures.js';

const repoRoot = join(import.meta.dirname, '../../..');
const hasEtcd = spawnSync('/usr/bin/etcd', ['--version']).status === 0;
if (!hasEtcd) reportNotTested("no /usr/bin/etcd: data import is tested only with Corral's members");
const configurations = [
  ...runtimes.map((runtime) => [runtime, 'corral'] as const),
  ...(hasEtcd ? [['process', 'etcd'] as const] : []),
];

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

it.for(configurations)(
  'a cluster starts from imported data and returns to it after a reset (%s runtime, `%s` store)',
  async ([runtime, store], { bootCluster }) => {
    const sourceDir = createEtcdDataDir();
    const computeChecksums = (): string =>
      execFileSync('sh', ['-c', 'find . -type f | sort | xargs cksum'], {
        cwd: sourceDir,
      }).toString();
    const checksumsBefore = computeChecksums();

    const cluster = await bootCluster({
      runtime,
      store,
      workers: 1,
      from: sourceDir,
    });
    const urls = await cluster.endpoints();
    const values = await Promise.all(urls.map((url) => readLocalValue(url, 'a')));
    const { data } = await cluster.status();
    await cluster.kill('leader');
    await cluster.reset();
    const valuesAfterReset = await Promise.all(urls.map((url) => readLocalValue(url, 'a')));

    expect(values).toEqual(['3', '3', '3']);
    expect(valuesAfterReset).toEqual(values);
    expect(data).toMatchObject({ path: sourceDir, origin: 'etcd 3.6', v3: { keys: 2, leases: 1 } });
    expect(computeChecksums()).toBe(checksumsBefore);
  },
);
