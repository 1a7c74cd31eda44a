// Writes v2 test data to a real etcd and reads back what it serves, so that tests can compare that
// with what Corral imports from etcd's files.
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { poll, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import type { RunningMember } from '../../../src/server.js';
import { sendRawRequest, sendForm, get } from '../api/exchange.js';
import type { V2Response, V2Node } from '../api/exchange.js';
import { singleMemberArgs, startFromArgs } from '../member.js';

export function startWithDataDir(
  dataDir: string,
  args: readonly string[] = [],
  log = new RecordingLog(),
): Promise<RunningMember> {
  return startFromArgs([...singleMemberArgs(dataDir), ...args], log);
}

export type V2State = {
  readonly index: number;
  /**
   * All keys in a comparable form: without TTLs, which count down, and with expiration times
   * truncated to seconds.
   */
  readonly tree: V2Node;
};

export async function readV2State(url: string): Promise<V2State> {
  const response = await get(url, '/v2/keys/?recursive=true&sorted=true');
  const stableBody = response.body.replace(/"ttl":\d+,/g, '').replace(/\.\d+Z"/g, 'Z"');
  const { node: tree = {} } = JSON.parse(stableBody) as V2Response;
  return { index: Number(response.headers['x-etcd-index']), tree };
}

/**
 * Fills a server with v2 test data: every kind of write, `rounds` * 10 plain sets, users, roles and
 * a key that expires.
 */
export async function writeV2Data(url: string, rounds: number): Promise<void> {
  const put = (key: string, body: string): Promise<unknown> => {
    return sendForm(url, 'PUT', `/v2/keys/${key}`, body);
  };
  const putJson = (path: string, body: unknown): Promise<unknown> => {
    const headers = { 'Content-Type': 'application/json' };
    return sendRawRequest(url, { method: 'PUT', path, headers, body: JSON.stringify(body) });
  };
  await put('gone', 'value=soon&ttl=1');
  for (let i = 0; i < rounds * 10; i += 1) await put(`app/many/k${i % 7}`, `value=v${i}`);
  await put('dir', 'dir=true&ttl=3000000000');
  await put('dir/below', 'value=x');
  await put('lease', 'value=long&ttl=3000000000');
  await put('app/color', 'value=blue');
  await put('app/color?prevValue=blue', `value=${encodeURIComponent('grün')}`);
  await put('app/color?prevValue=blue', 'value=never');
  await put('app/once?prevExist=false', 'value=first');
  await put('_hidden', 'value=h');
  await sendForm(url, 'POST', '/v2/keys/queue', 'value=job-1');
  await sendForm(url, 'POST', '/v2/keys/queue', 'value=job-2');
  await sendRawRequest(url, { method: 'DELETE', path: '/v2/keys/app/many?recursive=true' });
  await put('app/many/again', 'value=1');
  const kv = { read: ['/app/*'], write: ['/app/*'] };
  await putJson('/v2/auth/users/root', { user: 'root', password: 'secret' });
  await putJson('/v2/auth/roles/app', { role: 'app', permissions: { kv } });
  await putJson('/v2/auth/users/alice', { user: 'alice', password: 'pw', roles: ['app'] });
  await poll(async () => ((await get(url, '/v2/keys/gone')).status === 404 ? true : undefined), {
    what: 'a key to expire',
    timeoutMs: 15_000,
    clock: systemClock,
  });
  await put('last', 'value=write');
}

/** Returns the checksum of every file under `dir`, by relative path. */
export function checksums(dir: string): Readonly<Record<string, string>> {
  const names = readdirSync(dir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  const checksum = (path: string): string =>
    createHash('sha1').update(readFileSync(path)).digest('hex');
  return Object.fromEntries(names.sort().map((path) => [path.slice(dir.length), checksum(path)]));
}

/**
 * A data directory packed into one small file, without the WAL's preallocated space. `served` is
 * what etcd returned for it.
 */
type PackedDataDir = { readonly served: V2State; readonly files: Readonly<Record<string, string>> };

const fixturePath = join(import.meta.dirname, '../../fixtures/etcd-3.4.json');

export function writeFixture(dataDir: string, state: V2State): void {
  const names = Object.keys(checksums(dataDir)).filter((name) => /\.(wal|snap)$/.test(name));
  const files = names.map((name) => {
    const bytes = readFileSync(join(dataDir, name));
    const used = bytes.subarray(0, bytes.findLastIndex((byte) => byte !== 0) + 1);
    const padding = Buffer.alloc(name.endsWith('.wal') ? 4096 : 0);
    return [name, gzipSync(Buffer.concat([used, padding]), { level: 9 }).toString('base64')];
  });
  const fixture: PackedDataDir = {
    served: state,
    files: Object.fromEntries(files) as PackedDataDir['files'],
  };
  writeFileSync(fixturePath, `${JSON.stringify(fixture, undefined, 1)}\n`);
}

/** Unpacks the fixture into `dataDir`, and returns the state that the real etcd served from it. */
export function unpackFixture(dataDir: string): V2State {
  const fixture = JSON.parse(readFileSync(fixturePath, 'utf8')) as PackedDataDir;
  for (const [name, text] of Object.entries(fixture.files)) {
    mkdirSync(dirname(join(dataDir, name)), { recursive: true });
    writeFileSync(join(dataDir, name), gunzipSync(Buffer.from(text, 'base64')));
  }
  return fixture.served;
}
