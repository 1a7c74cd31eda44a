// Runs a real member inside the test process, on ephemeral ports and in its own temporary directory.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { poll, randomPrng, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import type { Program } from '@corral/server-kit';
import { readConfig } from '../../src/config/config.js';
import { etcd2 } from '../../src/config/flags.js';
import { startMember } from '../../src/server.js';
import type { RunningMember } from '../../src/server.js';
import type { StartOptions } from '../../src/bootstrap/start-options.js';
import { exchange } from './exchange.js';

export type TestMember = AsyncDisposable & {
  readonly url: string;
  /** All client URLs that the member listens on. The first is `url`. */
  readonly clientUrls: readonly string[];
  readonly peerUrl: string;
  readonly memberId: string;
  readonly clusterId: string;
  readonly log: RecordingLog;
  readonly levels: string[];
};

/** Creates a temporary directory that is removed on disposal. */
export async function temporaryDirectory(): Promise<AsyncDisposable & { readonly path: string }> {
  const path = await mkdtemp(join(tmpdir(), 'corral-kv-'));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
}

/** Builds the options for `startMember` from command-line arguments. */
export function startOptions(
  words: readonly string[],
  log: RecordingLog,
  more: Partial<StartOptions> = {},
  program: Program = etcd2,
): StartOptions {
  const read = readConfig(words, {}, program);
  if (read.kind === 'exit') throw new Error(`bad flags in a test: ${read.stderr}`);
  return {
    config: read.config,
    clock: systemClock,
    prng: randomPrng(),
    logger: log,
    setLogLevel: () => undefined,
    dialMap: (host) => host,
    trusted: () => [],
    pid: process.pid,
    commandLine: ['etcd2'],
    onFatal: (error) => log.error(String(error)),
    onRemoved: () => undefined,
    ...more,
  };
}

/** Starts a member from command-line arguments. Throws if it starts as a proxy instead. */
export async function start(
  words: readonly string[],
  log = new RecordingLog(),
  more: Partial<StartOptions> = {},
  program: Program = etcd2,
): Promise<RunningMember> {
  const started = await startMember(startOptions(words, log, more, program));
  if (started.kind !== 'member') throw new Error('started as a proxy');
  return started;
}

/**
 * Returns the flags for a single member on ephemeral ports. `peerUrl` only identifies the member,
 * and is never dialed.
 */
export function singleMemberWords(dataDir: string, peerUrl = 'http://127.0.0.1:2380'): string[] {
  return [
    '--name',
    'one',
    '--data-dir',
    dataDir,
    '--listen-client-urls',
    'http://127.0.0.1:0',
    '--advertise-client-urls',
    'http://127.0.0.1:2379',
    '--listen-peer-urls',
    'http://127.0.0.1:0',
    '--initial-advertise-peer-urls',
    peerUrl,
    '--initial-cluster',
    `one=${peerUrl}`,
  ];
}

/** Starts a single-member cluster, and waits for its startup writes. */
export async function startSingleMember(
  words: readonly string[] = [],
  program: Program = etcd2,
): Promise<TestMember> {
  const directory = await temporaryDirectory();
  const log = new RecordingLog();
  const levels: string[] = [];
  const all = [...singleMemberWords(directory.path), ...words];
  const more = { setLogLevel: (level: string) => void levels.push(level) };
  const started = await start(all, log, more, program);
  const url = started.clientUrls[0]!;
  await settled(url);
  return {
    url,
    clientUrls: started.clientUrls,
    peerUrl: started.peerUrls[0]!,
    memberId: started.memberId,
    clusterId: started.clusterId,
    log,
    levels,
    [Symbol.asyncDispose]: () => end(started, directory),
  };
}

/**
 * Starts a member that all tests of the file or `describe` block share. The result is empty until
 * `beforeAll` has run.
 */
export function sharedMember(words: readonly string[] = [], program: Program = etcd2): TestMember {
  const member = {} as TestMember;
  beforeAll(async () => {
    Object.assign(member, await startSingleMember(words, program));
  });
  afterAll(() => member[Symbol.asyncDispose]());
  return member;
}

async function end(started: RunningMember, directory: AsyncDisposable): Promise<void> {
  await started.stop({ graceMs: 0 });
  await directory[Symbol.asyncDispose]();
}

/** Waits for the three writes of a new member: its membership, its attributes and the cluster version. */
export async function settled(url: string): Promise<void> {
  await poll(
    async () => {
      const answer = await exchange(url, { method: 'HEAD', path: '/v2/keys' }).catch(
        () => undefined,
      );
      return Number(answer?.headers['x-etcd-index'] ?? 0) >= 3 ? true : undefined;
    },
    { what: 'the startup writes', timeoutMs: 15_000, clock: systemClock },
  );
}
