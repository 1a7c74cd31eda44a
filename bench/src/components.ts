// Microbenchmarks of a member's components, without peers and without etcd. They show where the
// time of a request goes.
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger, systemClock } from '@corral/kit';
import {
  createApp,
  createMember,
  decodeMessage,
  encodeMessage,
  openMember,
} from '@corral/kv-raft/host';
import type { DataDirOptions } from '@corral/kv-raft/host';
import type { Entry } from '@corral/raft';
import { Store } from '@corral/store';
import type { WriteCommand } from '@corral/store';
import { serves } from './http.js';
import { startLoneMember } from './lone-member.js';
import { median, rounded } from './numbers.js';
import { load } from './wrk.js';

type Component = {
  readonly what: string;
  /** Returns the time of one operation in microseconds. */
  readonly measure: (folder: string) => Promise<number> | number;
};

const rounds = 7;
const value = 'v'.repeat(32);
const identity = { clusterId: 'c1', memberId: 'a1' };
const hardState = { term: 1, vote: 'a1', commit: 1 };

export const components: readonly Component[] = [
  { what: 'store: set one of 1,000 keys', measure: () => storeSet(1_000) },
  { what: 'store: set one of 100,000 keys', measure: () => storeSet(100_000) },
  { what: 'store: get one of 1,000 keys', measure: storeGet },
  { what: 'peers: an append of 16 entries to bytes and back', measure: codec },
  { what: 'log: a batch of one entry until it is durable', measure: (at) => log(at, 1) },
  { what: 'log: one entry of batches of 64', measure: (at) => log(at, 64) },
  { what: 'HTTP: GET, 64 connections, wrk on the same cores', measure: (at) => http(at, 0) },
  { what: 'HTTP: PUT without disk and peers', measure: (at) => http(at, 1) },
];

/** Prints each component's median over several rounds. */
export async function measureComponents(say: (line: string) => void): Promise<void> {
  for (const { what, measure } of components) {
    const seen: number[] = [];
    for (let round = 0; round < rounds; round += 1) {
      const folder = mkdtempSync(join(tmpdir(), 'corral-bench-'));
      try {
        seen.push(await measure(folder));
      } finally {
        rmSync(folder, { recursive: true, force: true });
      }
    }
    say(`${rounded(median(seen)).padStart(8)} µs  ${what}`);
  }
}

function set(key: number): WriteCommand {
  const path = `/1/bench/k${key}`;
  return { kind: 'set', path, value, dir: false, expiration: undefined, refresh: false };
}

function storeSet(keys: number): number {
  const store = new Store({ namespaces: ['/0', '/1'] });
  const commands = Array.from({ length: keys }, (_, i) => set(i));
  for (const command of commands) store.apply(command);
  return perCall(200_000, (i) => store.apply(commands[(i * 7919) % keys] ?? set(0)));
}

function storeGet(): number {
  const store = new Store({ namespaces: ['/0', '/1'] });
  for (let i = 0; i < 1_000; i += 1) store.apply(set(i));
  return perCall(200_000, (i) =>
    store.get(`/1/bench/k${(i * 7919) % 1_000}`, { recursive: false, sorted: false }),
  );
}

function codec(): number {
  return perCall(50_000, (i) => {
    const sent = { kind: 'append', from: 'a1', to: 'a2', term: 1, commit: 1 } as const;
    const entries = entriesFrom(16 * i + 1, 16);
    const encoded = encodeMessage({ ...sent, prevIndex: 16 * i, prevTerm: 1, entries });
    const bytes = Buffer.concat(encoded.parts);
    return decodeMessage(encoded.type, bytes, { from: 'a1', to: 'a2' });
  });
}

function perCall(calls: number, call: (i: number) => unknown): number {
  const begun = performance.now();
  for (let i = 0; i < calls; i += 1) call(i);
  return ((performance.now() - begun) * 1000) / calls;
}

function entriesFrom(first: number, count: number): Entry[] {
  const data = Buffer.alloc(60, 1);
  return Array.from({ length: count }, (_, i) => {
    return { index: first + i, term: 1, kind: 'command', data, change: undefined };
  });
}

async function log(folder: string, batch: number): Promise<number> {
  const dir: DataDirOptions = {
    dataDir: folder,
    clock: systemClock,
    logger: silentLogger,
    pid: process.pid,
  };
  await createMember(dir, { identity, hardState: { ...hardState, commit: 0 }, entries: [] });
  const { storage } = await openMember(dir, () => undefined);
  const batches = 500;
  const begun = performance.now();
  for (let i = 0; i < batches; i += 1) {
    const runs = [entriesFrom(i * batch + 1, batch)];
    await storage.save({ runs, hardState, installed: undefined });
  }
  const tookMs = performance.now() - begun;
  await storage.close();
  return (tookMs * 1000) / (batches * batch);
}

/** Measures a single member with no-op storage, behind Node's own HTTP server. */
async function http(folder: string, writes: number): Promise<number> {
  const server = startLoneMember();
  const app = createApp({
    backend: server.backend,
    clock: systemClock,
    logger: silentLogger,
    corsOrigins: [],
    commandLine: [],
    defer: setImmediate,
  });
  const listener = createServer(app.handle).listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const url = `http://127.0.0.1:${(listener.address() as AddressInfo).port}`;
  try {
    await serves(url);
    const to = { urls: [url], connections: 64, seconds: 1 };
    await load(folder, { name: 'fill', writes: 1 }, to);
    const { perSecond } = await load(folder, { name: 'http', writes }, to);
    return 1e6 / perSecond;
  } finally {
    listener.closeAllConnections();
    listener.close();
    await server.close();
    await app.close();
  }
}
