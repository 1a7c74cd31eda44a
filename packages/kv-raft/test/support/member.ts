// Runs a real member inside the test process, on ephemeral ports and in its own temporary directory.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { poll, randomPrng, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import type { ProgramSpec } from '@corral/server-kit';
import { readConfig } from '../../src/config/config.js';
import { etcd2 } from '../../src/config/flags.js';
import { startMember } from '../../src/server.js';
import type { RunningMember } from '../../src/server.js';
import type { StartOptions } from '../../src/bootstrap/start-options.js';
import { sendRawRequest } from './api/exchange.js';

export type TestMember = AsyncDisposable & {
  readonly url: string;
  /** All client URLs that the member listens on. The first is `url`. */
  readonly clientUrls: readonly string[];
  readonly peerUrl: string;
  readonly memberId: string;
  readonly clusterId: string;
  readonly log: RecordingLog;
  readonly logLevels: string[];
};

/** Creates a temporary directory that is removed on disposal. */
export async function temporaryDirectory(): Promise<AsyncDisposable & { readonly path: string }> {
  const path = await mkdtemp(join(tmpdir(), 'corral-kv-'));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
}

export function startOptions(
  args: readonly string[],
  log: RecordingLog,
  overrides: Partial<StartOptions> = {},
  program: ProgramSpec = etcd2,
): StartOptions {
  const parsed = readConfig(args, {}, program);
  if (parsed.kind === 'exit') throw new Error(`bad flags in a test: ${parsed.stderr}`);
  return {
    config: parsed.config,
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
    ...overrides,
  };
}

/** Throws if it starts as a proxy instead. */
export async function startFromArgs(
  args: readonly string[],
  log = new RecordingLog(),
  overrides: Partial<StartOptions> = {},
  program: ProgramSpec = etcd2,
): Promise<RunningMember> {
  const member = await startMember(startOptions(args, log, overrides, program));
  if (member.kind !== 'member') throw new Error('started as a proxy');
  return member;
}

/**
 * Returns the flags for a single member on ephemeral ports. `peerUrl` only identifies the member,
 * and is never dialed.
 */
export function singleMemberArgs(dataDir: string, peerUrl = 'http://127.0.0.1:2380'): string[] {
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
  args: readonly string[] = [],
  program: ProgramSpec = etcd2,
): Promise<TestMember> {
  const directory = await temporaryDirectory();
  const log = new RecordingLog();
  const logLevels: string[] = [];
  const allArgs = [...singleMemberArgs(directory.path), ...args];
  const overrides = { setLogLevel: (level: string) => void logLevels.push(level) };
  const member = await startFromArgs(allArgs, log, overrides, program);
  const url = member.clientUrls[0]!;
  await waitForStartup(url);
  return {
    url,
    clientUrls: member.clientUrls,
    peerUrl: member.peerUrls[0]!,
    memberId: member.memberId,
    clusterId: member.clusterId,
    log,
    logLevels,
    [Symbol.asyncDispose]: () => stopAndCleanUp(member, directory),
  };
}

/**
 * Starts a member that all tests of the file or `describe` block share. The result is empty until
 * `beforeAll` has run.
 */
export function sharedMember(
  args: readonly string[] = [],
  program: ProgramSpec = etcd2,
): TestMember {
  const member = {} as TestMember;
  beforeAll(async () => {
    Object.assign(member, await startSingleMember(args, program));
  });
  afterAll(() => member[Symbol.asyncDispose]());
  return member;
}

async function stopAndCleanUp(member: RunningMember, directory: AsyncDisposable): Promise<void> {
  await member.stop({ graceMs: 0 });
  await directory[Symbol.asyncDispose]();
}

/** Waits for the three writes of a new member: its membership, its attributes and the cluster version. */
export async function waitForStartup(url: string): Promise<void> {
  await poll(
    async () => {
      const response = await sendRawRequest(url, { method: 'HEAD', path: '/v2/keys' }).catch(
        () => undefined,
      );
      return Number(response?.headers['x-etcd-index'] ?? 0) >= 3 ? true : undefined;
    },
    { what: 'the startup writes', timeoutMs: 30_000, clock: systemClock },
  );
}
