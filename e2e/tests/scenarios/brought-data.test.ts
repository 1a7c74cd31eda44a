// Tests clusters that start from the data of a real etcd. Every member gets the data, and faults
// and resets leave the source directory unchanged.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { reportNotTested } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { World, runtimes } from '../../support/world.js';

const root = join(import.meta.dirname, '../../..');
const hasEtcd = spawnSync('/usr/bin/etcd', ['--version']).status === 0;
if (!hasEtcd) reportNotTested("no /usr/bin/etcd: data import is tested only with Corral's members");
const kinds = [
  ...runtimes.map((runtime) => [runtime, 'corral'] as const),
  ...(hasEtcd ? [['process', 'etcd'] as const] : []),
];

/** Recreates the etcd 3.6 data directory that packages/kv-raft/test/etcd-data/newer-etcd.slow.test.ts recorded. */
function layFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'corral-brought-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(root, 'packages/kv-raft/test/fixtures/etcd-3.6-v3.json');
  const { files } = JSON.parse(readFileSync(path, 'utf8')) as {
    readonly files: Readonly<Record<string, string>>;
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), gunzipSync(Buffer.from(text, 'base64')));
  }
  return folder;
}

/** Logs in as root and reads a key from one member's local state, with a serializable read. */
async function valueOn(url: string, key: string): Promise<string | undefined> {
  const ask = async (path: string, body: object, headers = {}): Promise<unknown> => {
    const answer = await fetch(`${url}/v3/${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
    });
    return answer.json();
  };
  const login = await ask('auth/authenticate', { name: 'root', password: 'pw' });
  const { token } = login as { readonly token: string };
  const range = { key: btoa(key), serializable: true };
  const found = await ask('kv/range', range, { Authorization: token });
  const [first] = (found as { readonly kvs?: readonly { readonly value: string }[] }).kvs ?? [];
  return first === undefined ? undefined : atob(first.value);
}

it.each(kinds)(
  '%s nodes running %s start with imported data and restore it on reset',
  async (runtime, store) => {
    const from = layFolder();
    const sums = (): string =>
      execFileSync('sh', ['-c', 'find . -type f | sort | xargs sha1sum'], { cwd: from }).toString();
    const before = sums();

    await using world = await World.boot({ runtime, store, workers: 1, from });
    const urls = await world.cluster.endpoints();
    const values = await Promise.all(urls.map((url) => valueOn(url, 'a')));
    const { data } = await world.cluster.status();
    await world.cluster.kill('leader');
    await world.cluster.reset();
    const again = await Promise.all(urls.map((url) => valueOn(url, 'a')));

    expect(values).toEqual(['3', '3', '3']);
    expect(again).toEqual(values);
    expect(data).toMatchObject({ path: from, origin: 'etcd 3.6', v3: { keys: 2, leases: 1 } });
    expect(sums()).toBe(before);
  },
);
