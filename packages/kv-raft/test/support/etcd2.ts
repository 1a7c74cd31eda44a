// Runs the built etcd2 program as a child process.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { afterAll, beforeAll } from 'vitest';
import { waitForStartup, temporaryDirectory } from './member.js';
import { cleanEnvironment, stopChild } from './programs.js';

export const etcd2Bin = join(import.meta.dirname, '../../bin/etcd2.js');

/**
 * For tests that an election would disturb: the leader outlasts a stall of a busy host. A new cluster
 * starts no slower, because its first campaign does not wait for the timeout.
 */
export const stableLeaderArgs = ['-election-timeout', '10000'] as const;

/**
 * Outlasts a shorter stall, for tests that have to wait for the timeout: they lose their leader, or run
 * a real etcd, whose first campaign waits for a random part of it.
 */
export const slowElectionArgs = ['--election-timeout', '4000'] as const;

export type LogLine = { readonly level: string; readonly msg: string; readonly pkg?: string };

export type Etcd2 = AsyncDisposable & {
  readonly child: ChildProcess;
  readonly stdout: () => string;
  readonly stderr: () => string;
  readonly log: () => readonly LogLine[];
  waitForLog(text: string): Promise<LogLine>;
  /** Waits for the process to exit, and returns the exit code or the signal name. */
  waitForExit(): Promise<number | NodeJS.Signals>;
};

export function spawnEtcd2(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
  program = etcd2Bin,
): Etcd2 {
  const child = spawn(process.execPath, [program, ...args], {
    env: cleanEnvironment(environment),
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let stdout = '';
  let stderr = '';
  child.stdout.on('data', (data: Buffer) => (stdout += data.toString('utf8')));
  child.stderr.on('data', (data: Buffer) => (stderr += data.toString('utf8')));
  // Output can still arrive after the exit.
  const closed = new Promise((resolve) => child.once('close', resolve));
  const log = (): LogLine[] =>
    stderr
      .split('\n')
      .filter((line) => line.startsWith('{') && line.endsWith('}'))
      .map((line) => JSON.parse(line) as LogLine);
  return {
    child,
    stdout: () => stdout,
    stderr: () => stderr,
    log,
    waitForLog: (text) =>
      poll(
        () => {
          const line = log().find((candidate) => candidate.msg.includes(text));
          if (line === undefined && child.exitCode !== null && child.stderr.closed) {
            throw new Error(`etcd2 exited with ${child.exitCode}: ${stderr}`);
          }
          return line;
        },
        { what: `the log line "${text}"`, timeoutMs: 30_000, clock: systemClock },
      ),
    async waitForExit() {
      await closed;
      return child.signalCode ?? child.exitCode ?? -1;
    },
    [Symbol.asyncDispose]: () => stopChild(child, 'SIGKILL'),
  };
}

/**
 * Combines resources into one for `await using`. Declare it after their temporary directory, so
 * that they are disposed of first.
 */
export function disposeAll(resources: readonly AsyncDisposable[]): AsyncDisposable {
  return {
    async [Symbol.asyncDispose]() {
      await Promise.all(resources.map((resource) => resource[Symbol.asyncDispose]()));
    },
  };
}

export type SharedCluster = {
  /** The parent of the members' data directories, which are named after the members. */
  dir: string;
  readonly members: MemberConfig[];
  readonly processes: Etcd2[];
};

/** Starts three etcd2 processes that all tests of a file share. The result is empty until `beforeAll` has run. */
export function sharedCluster(...extraArgs: readonly string[]): SharedCluster {
  const cluster: SharedCluster = { dir: '', members: [], processes: [] };
  const { members, processes } = cluster;
  let directory: AsyncDisposable | undefined;
  beforeAll(async () => {
    const tempDir = await temporaryDirectory();
    directory = tempDir;
    cluster.dir = tempDir.path;
    members.push(...(await createMemberConfigs(tempDir.path, ['a', 'b', 'c'])));
    processes.push(...members.map(({ args }) => spawnEtcd2([...args, ...extraArgs])));
    await Promise.all(processes.map((etcd) => etcd.waitForLog('published')));
    await Promise.all(members.map(({ url }) => waitForStartup(url)));
  }, 60_000);
  afterAll(async () => {
    for (const etcd of processes) await etcd[Symbol.asyncDispose]();
    await directory?.[Symbol.asyncDispose]();
  });
  return cluster;
}

export type MemberConfig = {
  readonly name: string;
  readonly url: string;
  readonly peerUrl: string;
  readonly args: readonly string[];
};

/** Builds the flags for the members of a static cluster, on ports that are currently free. */
export async function createMemberConfigs(
  directory: string,
  names: readonly string[],
  extraArgs: readonly string[] = [],
): Promise<readonly MemberConfig[]> {
  const ports = await freePorts(2 * names.length);
  const members = names.map((name, i) => ({
    name,
    url: `http://127.0.0.1:${ports[2 * i] ?? 0}`,
    peerUrl: `http://127.0.0.1:${ports[2 * i + 1] ?? 0}`,
  }));
  const initialCluster = members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  return members.map((member) => ({
    ...member,
    args: [
      '-name',
      member.name,
      '-data-dir',
      join(directory, member.name),
      '-listen-client-urls',
      member.url,
      '-advertise-client-urls',
      member.url,
      '-listen-peer-urls',
      member.peerUrl,
      '-initial-advertise-peer-urls',
      member.peerUrl,
      ...extraArgs,
      '-initial-cluster',
      initialCluster,
    ],
  }));
}
