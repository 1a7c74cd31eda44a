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
} from '@corral/kv-raft/parts';
import type { DataDirOptions } from '@corral/kv-raft/parts';
import type { Entry } from '@corral/raft';
import { Store } from '@corral/v2-store';
import type { WriteCommand } from '@corral/v2-store';
import { waitUntilWritable } from './harness/http.js';
import { startStandaloneMember } from './standalone-member.js';
import { median, formatNumber } from './harness/statistics.js';
import { runWrk } from './clients/wrk.js';

type Component = {
  readonly description: string;
  /** Returns the time of one operation in microseconds. */
  readonly measure: (dataDir: string) => Promise<number> | number;
};

const rounds = 7;
const value = 'v'.repeat(32);
const identity = { clusterId: 'c1', memberId: 'a1' };
const hardState = { term: 1, vote: 'a1', commit: 1 };

export const components: readonly Component[] = [
  { description: 'store: set one of 1,000 keys', measure: () => measureStoreSet(1_000) },
  { description: 'store: set one of 100,000 keys', measure: () => measureStoreSet(100_000) },
  { description: 'store: get one of 1,000 keys', measure: measureStoreGet },
  { description: 'peers: an append of 16 entries to bytes and back', measure: measureCodec },
  {
    description: 'log: a batch of one entry until it is durable',
    measure: (dir) => measureLog(dir, 1),
  },
  { description: 'log: one entry of batches of 64', measure: (dir) => measureLog(dir, 64) },
  {
    description: 'HTTP: GET, 64 connections, wrk on the same cores',
    measure: (dir) => measureHttp(dir, 0),
  },
  { description: 'HTTP: PUT without disk and peers', measure: (dir) => measureHttp(dir, 1) },
];

export async function measureComponents(print: (line: string) => void): Promise<void> {
  for (const { description, measure } of components) {
    const samples: number[] = [];
    for (let round = 0; round < rounds; round += 1) {
      const dataDir = mkdtempSync(join(tmpdir(), 'corral-bench-'));
      try {
        samples.push(await measure(dataDir));
      } finally {
        rmSync(dataDir, { recursive: true, force: true });
      }
    }
    print(`${formatNumber(median(samples)).padStart(8)} µs  ${description}`);
  }
}

function makeSetCommand(key: number): WriteCommand {
  const path = `/1/bench/k${key}`;
  return { kind: 'set', path, value, dir: false, expiration: undefined, refresh: false };
}

function measureStoreSet(keys: number): number {
  const store = new Store({ namespaces: ['/0', '/1'] });
  const commands = Array.from({ length: keys }, (_, i) => makeSetCommand(i));
  for (const command of commands) store.apply(command);
  return timePerCall(200_000, (i) => store.apply(commands[(i * 7919) % keys] ?? makeSetCommand(0)));
}

function measureStoreGet(): number {
  const store = new Store({ namespaces: ['/0', '/1'] });
  for (let i = 0; i < 1_000; i += 1) store.apply(makeSetCommand(i));
  return timePerCall(200_000, (i) =>
    store.get(`/1/bench/k${(i * 7919) % 1_000}`, { recursive: false, sorted: false }),
  );
}

function measureCodec(): number {
  return timePerCall(50_000, (i) => {
    const header = { kind: 'append', from: 'a1', to: 'a2', term: 1, commit: 1 } as const;
    const entries = makeEntries(16 * i + 1, 16);
    const encoded = encodeMessage({ ...header, prevIndex: 16 * i, prevTerm: 1, entries });
    const bytes = Buffer.concat(encoded.parts);
    return decodeMessage(encoded.type, bytes, { from: 'a1', to: 'a2' });
  });
}

function timePerCall(calls: number, call: (i: number) => unknown): number {
  const startMs = performance.now();
  for (let i = 0; i < calls; i += 1) call(i);
  return ((performance.now() - startMs) * 1000) / calls;
}

function makeEntries(firstIndex: number, count: number): Entry[] {
  const data = Buffer.alloc(60, 1);
  return Array.from({ length: count }, (_, i) => {
    return { index: firstIndex + i, term: 1, kind: 'command', data, change: undefined };
  });
}

async function measureLog(dataDir: string, batchSize: number): Promise<number> {
  const dataDirOptions: DataDirOptions = {
    dataDir,
    clock: systemClock,
    logger: silentLogger,
    pid: process.pid,
  };
  await createMember(dataDirOptions, {
    identity,
    hardState: { ...hardState, commit: 0 },
    entries: [],
  });
  const { storage } = await openMember(dataDirOptions, () => undefined);
  const batches = 500;
  const startMs = performance.now();
  for (let i = 0; i < batches; i += 1) {
    const runs = [makeEntries(i * batchSize + 1, batchSize)];
    await storage.save({ runs, hardState, installed: undefined });
  }
  const elapsedMs = performance.now() - startMs;
  await storage.close();
  return (elapsedMs * 1000) / (batches * batchSize);
}

/** Measures a single member with no-op storage, behind Node's own HTTP server. */
async function measureHttp(dataDir: string, writeRatio: number): Promise<number> {
  const server = startStandaloneMember();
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
    await waitUntilWritable(url);
    const target = { urls: [url], connections: 64, seconds: 1 };
    await runWrk(dataDir, { name: 'fill', writeRatio: 1 }, target);
    const { perSecond } = await runWrk(dataDir, { name: 'http', writeRatio }, target);
    return 1e6 / perSecond;
  } finally {
    listener.closeAllConnections();
    listener.close();
    await server.close();
    await app.close();
  }
}
