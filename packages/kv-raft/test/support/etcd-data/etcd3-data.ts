// Helpers for tests that import v3 data from etcd 3.5 and later. They write test data and read it
// back, from etcd or after an import. Recorded data directories replace etcd on machines that lack
// that version.
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { rangeRequest } from '@corral/v3-protocol';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { expect } from 'vitest';
import type { V3Machine } from '../../../src/api/v3/machine/v3-machine.js';
import { checksums } from './etcd-data.js';
import { cleanEnvironment, stopChild } from '../programs.js';
import { V3Client } from '../api/v3-client.js';

const allKeys = { key: '\0', rangeEnd: '\0' };

export type V3State = {
  readonly revision: number;
  /** Each key with its value, revisions, version and lease. */
  readonly keys: readonly string[];
  /** The keys as they were one revision earlier. */
  readonly past: readonly string[];
  readonly leases: readonly string[];
  readonly users: readonly string[];
  readonly roles: readonly string[];
};

type KeyValue = {
  readonly key: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: bigint;
};

function formatKeyValue(kv: KeyValue): string {
  const { key, value, createRevision, modRevision, version, lease } = kv;
  return [key, value, createRevision, modRevision, version, lease].join(' ');
}

/**
 * Fills an etcd with v3 test data: keys, a lease, a compaction, users and roles. Enables auth, and
 * returns the resulting state.
 */
export async function writeV3Data(url: string): Promise<V3State> {
  using client = new V3Client(url);
  await client.call('leaseGrant', { id: 7n, ttl: 5_000 });
  for (const value of ['1', '2', '3']) await client.call('put', { key: 'a', value, lease: 7n });
  await client.call('put', { key: 'gone', value: '\xff\0' });
  const { header } = await client.call('deleteRange', { key: 'gone' });
  await client.call('compact', { revision: header!.revision, physical: true });
  await client.call('txn', {
    success: [
      { requestPut: { key: 'b', value: '\xff\0' } },
      { requestPut: { key: 'c', value: 'x'.repeat(5_000) } },
    ],
  });
  await client.call('deleteRange', { key: 'c' });
  await client.call('roleAdd', { name: 'root' });
  await client.call('roleAdd', { name: 'app' });
  const perm = { permType: 2, key: 'a', rangeEnd: 'b' };
  await client.call('roleGrantPermission', { name: 'app', perm });
  for (const [name, role] of [
    ['root', 'root'],
    ['alice', 'app'],
  ] as const) {
    await client.call('userAdd', { name, password: 'pw' });
    await client.call('userGrantRole', { user: name, role });
  }
  const state = await queryState(client);
  await client.call('authEnable', {});
  return state;
}

/** Reads the state as root, from an etcd that has auth enabled. */
export async function readV3State(url: string): Promise<V3State> {
  using client = new V3Client(url);
  const { token } = await client.call('authenticate', { name: 'root', password: 'pw' });
  return await queryState(client, { token });
}

async function queryState(
  client: V3Client,
  metadata: Readonly<Record<string, string>> = {},
): Promise<V3State> {
  const current = await client.call('range', allKeys, metadata);
  const { revision } = current.header!;
  const past = await client.call('range', { ...allKeys, revision: revision - 1 }, metadata);
  const { leases } = await client.call('leaseLeases', {}, metadata);
  const { users } = await client.call('userList', {}, metadata);
  const { roles } = await client.call('roleList', {}, metadata);
  return {
    revision,
    keys: current.kvs.map(formatKeyValue),
    past: past.kvs.map(formatKeyValue),
    leases: leases.map(({ id }) => String(id)),
    users: [...users].sort(),
    roles: [...roles].sort(),
  };
}

/** The auth fields that `readImportedState` should return: auth is enabled, and the password is a bcrypt hash. */
export const expectedAuthState = {
  isAuthEnabled: true,
  hash: expect.stringMatching(/^\$2[aby]\$/) as string,
};

/** Reads the imported data from a v3 state machine, in the same form as `readV3State`. */
export function readImportedState({ store, auth }: V3Machine): V3State & {
  readonly isAuthEnabled: boolean;
  readonly hash: string;
} {
  const readKeys = (revision: number): readonly string[] => {
    const result = store.range(rangeRequest.decode(rangeRequest.encode({ ...allKeys, revision })));
    if ('error' in result) throw new Error(result.error);
    return result.response.kvs.map(formatKeyValue);
  };
  return {
    revision: store.revision,
    keys: readKeys(0),
    past: readKeys(store.revision - 1),
    leases: store.leases().map(({ id }) => String(id)),
    users: [...auth.userNames()].sort(),
    roles: [...auth.roleNames()].sort(),
    isAuthEnabled: auth.enabled,
    hash: auth.user('alice')?.password ?? '',
  };
}

/** Runs a real etcd for the duration of `use`, then stops it with `signal`. Returns its data directory. */
export async function withEtcd(
  program: string,
  dir: string,
  { signal, args = [] }: { readonly signal: NodeJS.Signals; readonly args?: readonly string[] },
  use: (url: string) => Promise<void>,
): Promise<string> {
  const dataDir = join(dir, 'default.etcd');
  const [client = 0, peer = 0] = await freePorts(2);
  const [url, peerUrl] = [client, peer].map((port) => `http://127.0.0.1:${port}`) as [
    string,
    string,
  ];
  const options = {
    'data-dir': dataDir,
    'listen-client-urls': url,
    'advertise-client-urls': url,
    'listen-peer-urls': peerUrl,
    'initial-advertise-peer-urls': peerUrl,
    'initial-cluster': `default=${peerUrl}`,
    'heartbeat-interval': '10',
    'election-timeout': '50',
  };
  const flags = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
  const child = spawn(program, [...flags, ...args], { stdio: 'ignore', env: cleanEnvironment() });
  try {
    await poll(() => probeHealth(url), { what: 'a leader', timeoutMs: 30_000, clock: systemClock });
    await use(url);
  } finally {
    await stopChild(child, signal);
  }
  return dataDir;
}

async function probeHealth(url: string): Promise<true | undefined> {
  const response = await fetch(`${url}/health`).catch(() => undefined);
  return response?.ok === true ? true : undefined;
}

/** Returns the major and minor version of `program`, such as "3.5". */
export function readMinorVersion(program: string): string {
  const { stdout } = spawnSync(program, ['--version'], {
    env: cleanEnvironment(),
    encoding: 'utf8',
  });
  return /(\d+\.\d+)\.\d+/.exec(stdout)?.[1] ?? '';
}

const fixturesDir = join(import.meta.dirname, '../../fixtures');
const fixtureNamePattern = /^etcd-(\d+\.\d+)-v3\.json$/;

export const recordedReleases = readdirSync(fixturesDir).flatMap((name) => {
  const release = fixtureNamePattern.exec(name)?.[1];
  return release === undefined ? [] : [release];
});

type PackedDataDir = { readonly served: V3State; readonly files: Readonly<Record<string, string>> };

/** Saves a data directory as a fixture, without the preallocated space at the end of the WAL. */
export function recordFixture(release: string, dataDir: string, state: V3State): void {
  const files = Object.keys(checksums(dataDir))
    .filter((name) => !name.endsWith('.tmp'))
    .map((name) => {
      const bytes = readFileSync(join(dataDir, name));
      const end = name.endsWith('.wal')
        ? bytes.findLastIndex((byte) => byte !== 0) + 4096
        : undefined;
      return [name, gzipSync(bytes.subarray(0, end), { level: 9 }).toString('base64')];
    });
  const fixture = { served: state, files: Object.fromEntries(files) as PackedDataDir['files'] };
  const path = join(fixturesDir, `etcd-${release}-v3.json`);
  writeFileSync(path, `${JSON.stringify(fixture, undefined, 1)}\n`);
}

export function unpackRecordedFixture(release: string, dataDir: string): V3State {
  const path = join(fixturesDir, `etcd-${release}-v3.json`);
  const { served: state, files } = JSON.parse(readFileSync(path, 'utf8')) as PackedDataDir;
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dataDir, name)), { recursive: true });
    writeFileSync(join(dataDir, name), gunzipSync(Buffer.from(text, 'base64')));
  }
  return state;
}
