// Runs a cluster of Corral or etcd members as separate processes, with the same flags for both.
// Their CPU and memory usage is read from /proc.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { shellQuote } from '@corral/kit';
import { findRealEtcds, uniqueProcessNumber } from '@corral/kit/testing';
import { trackChild } from './child-processes.js';
import { isLeader, waitUntilWritable, retryUntil } from './http.js';
import type { Api } from './http.js';
import { clockTicksPerSecond } from './resource-usage.js';
import { sum } from './statistics.js';

export type { Api } from './http.js';

/**
 * A server implementation that is benchmarked: Corral or etcd. Each benchmark compares two sides,
 * and both accept etcd's flags.
 */
export type Side = {
  readonly name: string;
  /** Set only for a real etcd. */
  readonly version?: string;
  /** The built clone. Set only for Corral. */
  readonly tree?: string;
  readonly program: readonly string[];
  /** The flags that enable the v3 API in addition to v2. */
  readonly v3Flags: readonly string[];
};

/** `tree` is a built checkout of this repository. */
export function createCorralSide(name: string, tree: string): Side {
  const program = [process.execPath, join(tree, 'packages/kv-raft/bin/etcd2.js')];
  return { name, tree, program, v3Flags: ['--enable-v3'] };
}

export type Member = {
  readonly name: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
  child: ChildProcess | undefined;
};

export type BenchClusterOptions = {
  readonly side: Side;
  readonly dir: string;
  readonly members?: number;
  /** Defaults to v2. */
  readonly api?: Api;
  /** Extra member flags, which both Corral and etcd must support. */
  readonly flags?: readonly string[];
  /** Corral's failover mode, which etcd ignores. Defaults to the program's own default. */
  readonly failover?: 'etcd' | 'quick';
};

/**
 * Removed from the members' environment, because it makes every Node process spend 40 ms reading
 * certificates at startup.
 */
const extraCaCertsVariable = 'NODE_EXTRA_CA_CERTS';

/** PATH without the node_modules directories, which contain Corral's own `etcd` command. */
const searchPath = (process.env['PATH'] ?? '')
  .split(':')
  .filter((dir) => !dir.includes('node_modules'))
  .join(':');

/** The environment for members, and for the empty Node process that serves as a baseline. */
export const environment = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) => name !== extraCaCertsVariable),
  ),
  PATH: searchPath,
};
const leaderTimeoutMs = 20_000;

export function findNewestEtcdSide(api: Api): Side | undefined {
  const etcd = findRealEtcds(searchPath).find(({ hasV2 }) => api === 'v3' || hasV2);
  if (etcd === undefined) return undefined;
  const { version, hasV2, path } = etcd;
  const program = join(path.slice(0, path.indexOf(delimiter)), 'etcd');
  const args = [program, ...(hasV2 ? ['--enable-v2'] : []), '--log-level', 'error'];
  return { name: 'etcd', version, program: args, v3Flags: [] };
}

export function spawnServer(
  { program: [program = '', ...args] }: Side,
  flags: readonly string[],
  extraEnv: Readonly<Record<string, string>> = {},
) {
  const env = { ...environment, ...extraEnv };
  return trackChild(spawn(program, [...args, ...flags], { stdio: 'ignore', env }));
}

const processNumber = await uniqueProcessNumber();
let clusterCount = 0;

/**
 * Returns the address of a member, for up to 9 members in each of 225 clusters. The third octet is
 * 241 to 249, because the clusters of `corral up` use the lower ones for their nodes and relays.
 */
function memberAddress(clusterIndex: number, memberNumber: number): string {
  const lastOctet = 10 * Math.floor(clusterIndex / 9) + memberNumber;
  return `127.${100 + processNumber}.${241 + (clusterIndex % 9)}.${lastOctet}`;
}

export class BenchCluster implements AsyncDisposable {
  readonly side: Side;
  readonly members: readonly Member[];
  readonly #options: BenchClusterOptions;
  readonly #index = clusterCount++;

  constructor(options: BenchClusterOptions) {
    this.#options = options;
    this.side = options.side;
    this.members = Array.from({ length: options.members ?? 3 }, (_, i) => this.#planMember(i + 1));
  }

  static async start(options: BenchClusterOptions): Promise<BenchCluster> {
    const cluster = new BenchCluster(options);
    try {
      for (const member of cluster.members) cluster.startMember(member);
      await cluster.waitUntilReady();
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  get initialCluster(): string {
    return this.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  }

  planExtraMember(): Member {
    return this.#planMember(this.members.length + 1);
  }

  #planMember(number: number): Member {
    const host = memberAddress(this.#index, number);
    return {
      name: `m${number}`,
      clientUrl: `http://${host}:2379`,
      peerUrl: `http://${host}:2380`,
      child: undefined,
    };
  }

  /** `extraFlags` override the common flags. */
  startMember(member: Member, extraFlags: readonly string[] = []): void {
    const { dir, flags = [], side, api, failover } = this.#options;
    const { name, clientUrl, peerUrl } = member;
    const args = [
      '--name',
      name,
      '--data-dir',
      join(dir, side.name, name),
      '--listen-client-urls',
      clientUrl,
      '--advertise-client-urls',
      clientUrl,
      '--listen-peer-urls',
      peerUrl,
      '--initial-advertise-peer-urls',
      peerUrl,
      '--initial-cluster',
      this.initialCluster,
      '--initial-cluster-token',
      side.name,
      ...(api === 'v3' ? side.v3Flags : []),
      ...flags,
      ...extraFlags,
    ];
    member.child = spawnServer(side, args, failover && { ETCD_FAILOVER: failover });
  }

  get api(): Api {
    return this.#options.api ?? 'v2';
  }

  async waitUntilReady(): Promise<void> {
    await this.abortOnMemberExit((signal) =>
      Promise.all(
        this.members.map(({ clientUrl }) => waitUntilWritable(clientUrl, this.api, signal)),
      ),
    );
  }

  /** Runs `wait` with a signal that aborts as soon as a member exits. */
  async abortOnMemberExit(wait: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
    const exitController = new AbortController();
    const removeListeners = this.members.map(({ name, child }) => {
      const onExit = (code: number | null, signal: string | null): void => {
        const command = child?.spawnargs.map(shellQuote).join(' ') ?? '';
        const message = `${name} of ${this.side.name} exited with ${code ?? signal} before it was ready`;
        exitController.abort(new Error(`${message}. To see why, run it yourself: ${command}`));
      };
      child?.once('exit', onExit);
      return () => child?.off('exit', onExit);
    });
    try {
      await wait(exitController.signal);
    } finally {
      for (const removeListener of removeListeners) removeListener();
    }
  }

  waitForLeader(): Promise<Member> {
    return retryUntil(`a leader of ${this.side.name}`, leaderTimeoutMs, async () => {
      const leaderFlags = await Promise.all(
        this.members.map(({ clientUrl }) => isLeader(clientUrl, this.api).catch(() => false)),
      );
      return this.members[leaderFlags.indexOf(true)];
    });
  }

  cpuMs(): number {
    return sum(this.members, ({ child }) => readCpuMs(child?.pid));
  }

  /** Returns the resident memory of the largest member. */
  rssBytes(): number {
    return Math.max(...this.members.map(({ child }) => readRssBytes(child?.pid)));
  }

  async stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    await Promise.all(this.members.map((member) => stopMember(member, signal)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}

export async function stopMember(
  member: Member,
  signal: NodeJS.Signals = 'SIGKILL',
): Promise<void> {
  const { child } = member;
  if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
  const exited = new Promise((resolve) => child.once('exit', resolve));
  child.kill(signal);
  await exited;
}

/** Includes both user and system time. */
export function readCpuMs(pid: number | undefined): number {
  if (pid === undefined) return 0;
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return ((Number(fields[11]) + Number(fields[12])) * 1000) / clockTicksPerSecond;
}

export function readRssBytes(pid: number | undefined): number {
  if (pid === undefined) return 0;
  const kib = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return Number(kib ?? 0) * 1024;
}
