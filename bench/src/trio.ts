// The members of one side, each a process of its own, with the same flags on both sides. What they used
// of the machine is read from the system's own accounting.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { shellQuote } from '@corral/kit';
import { findRealEtcds } from '@corral/kit/testing';
import { held } from './children.js';
import { isLeader, serves, until } from './http.js';
import type { Api } from './http.js';
import { sum } from './numbers.js';

export type { Api } from './http.js';

/** A program with etcd's flags. */
export type Side = {
  readonly name: string;
  /** For a real etcd. */
  readonly version?: string;
  readonly program: readonly string[];
  /** Flags with which it serves the v3 API, too. */
  readonly v3Flags: readonly string[];
};

/** The store of a built tree of this repository. */
export function corralOf(name: string, tree: string): Side {
  const program = [process.execPath, join(tree, 'packages/kv-raft/bin/etcd2.js')];
  return { name, program, v3Flags: ['--enable-v3'] };
}

export type Member = {
  readonly name: string;
  readonly client: string;
  readonly peer: string;
  child: ChildProcess | undefined;
};

export type TrioOptions = {
  readonly side: Side;
  /** Where the members keep their data. */
  readonly folder: string;
  readonly members?: number;
  /** Default v2 alone. */
  readonly api?: Api;
  /** Flags that both programs know. */
  readonly flags?: readonly string[];
  /** For programs that have the choice; others ignore it. Default: that of the program. */
  readonly failover?: 'etcd' | 'quick';
};

const clockTicksPerSecond = 100;

/** Where this names certificates, every Node program reads them at its start, for 40 ms. */
const certificates = 'NODE_EXTRA_CA_CERTS';

/** Folders of programs, without those of this repository: it has an etcd of its own. */
const searchPath = (process.env['PATH'] ?? '')
  .split(':')
  .filter((folder) => !folder.includes('node_modules'))
  .join(':');

/** What members, and an empty Node program, are started with. */
export const environment = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => name !== certificates)),
  PATH: searchPath,
};
const leaderWaitMs = 20_000;

/** The newest real etcd on PATH that has this API. */
export function newestEtcdWith(api: Api): Side | undefined {
  const found = findRealEtcds(searchPath).find(({ hasV2 }) => api === 'v3' || hasV2);
  if (found === undefined) return undefined;
  const { version, hasV2, path } = found;
  const program = join(path.slice(0, path.indexOf(delimiter)), 'etcd');
  const words = [program, ...(hasV2 ? ['--enable-v2'] : []), '--log-level', 'error'];
  return { name: 'etcd', version, program: words, v3Flags: [] };
}

/** Starts a side's program. */
export function start(
  { program: [program = '', ...words] }: Side,
  flags: readonly string[],
  variables: Readonly<Record<string, string>> = {},
) {
  const env = { ...environment, ...variables };
  return held(spawn(program, [...words, ...flags], { stdio: 'ignore', env }));
}

/** Numbers of a side's addresses. Two runs on one machine do not meet. */
const ofRun = 100 + (process.pid % 150);
let networks = 0;

export class Trio implements AsyncDisposable {
  readonly side: Side;
  readonly members: readonly Member[];
  readonly #options: TrioOptions;

  constructor(options: TrioOptions) {
    this.#options = options;
    this.side = options.side;
    networks += 1;
    const network = `127.${ofRun}.${networks}`;
    this.members = Array.from({ length: options.members ?? 3 }, (_, i) => ({
      name: `m${i + 1}`,
      client: `http://${network}.${i + 1}:2379`,
      peer: `http://${network}.${i + 1}:2380`,
      child: undefined,
    }));
  }

  /** All members run and take writes. */
  static async start(options: TrioOptions): Promise<Trio> {
    const trio = new Trio(options);
    try {
      for (const member of trio.members) trio.begin(member);
      await trio.ready();
      return trio;
    } catch (error) {
      await trio.stop();
      throw error;
    }
  }

  get cluster(): string {
    return this.members.map(({ name, peer }) => `${name}=${peer}`).join(',');
  }

  /** The address of one more member, which does not run yet. */
  spare(): Member {
    const name = `m${this.members.length + 1}`;
    const [first] = this.members;
    const host = `${new URL(first?.client ?? '').hostname.slice(0, -1)}${this.members.length + 1}`;
    return { name, client: `http://${host}:2379`, peer: `http://${host}:2380`, child: undefined };
  }

  /** `extraFlags` replaces flags that all have. */
  begin(member: Member, more: readonly string[] = []): void {
    const { folder, flags = [], side, api, failover } = this.#options;
    const { name, client, peer } = member;
    const words = [
      '--name',
      name,
      '--data-dir',
      join(folder, side.name, name),
      '--listen-client-urls',
      client,
      '--advertise-client-urls',
      client,
      '--listen-peer-urls',
      peer,
      '--initial-advertise-peer-urls',
      peer,
      '--initial-cluster',
      this.cluster,
      '--initial-cluster-token',
      side.name,
      ...(api === 'v3' ? side.v3Flags : []),
      ...flags,
      ...more,
    ];
    member.child = start(side, words, failover && { ETCD_FAILOVER: failover });
  }

  get api(): Api {
    return this.#options.api ?? 'v2';
  }

  async ready(): Promise<void> {
    await this.whileAllRun((signal) =>
      Promise.all(this.members.map(({ client }) => serves(client, this.api, signal))),
    );
  }

  /** Calls the wait for a start off as soon as a member ends. */
  async whileAllRun(wait: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
    const lost = new AbortController();
    const unwatch = this.members.map(({ name, child }) => {
      const onExit = (code: number | null, signal: string | null): void => {
        const command = child?.spawnargs.map(shellQuote).join(' ') ?? '';
        const what = `${name} of ${this.side.name} ended with ${code ?? signal} before it served`;
        lost.abort(new Error(`${what}. To see why, run it yourself: ${command}`));
      };
      child?.once('exit', onExit);
      return () => child?.off('exit', onExit);
    });
    try {
      await wait(lost.signal);
    } finally {
      for (const stop of unwatch) stop();
    }
  }

  /** The member that leads. */
  leader(): Promise<Member> {
    return until(`a leader of ${this.side.name}`, leaderWaitMs, async () => {
      const leads = await Promise.all(
        this.members.map(({ client }) => isLeader(client, this.api).catch(() => false)),
      );
      return this.members[leads.indexOf(true)];
    });
  }

  /** CPU milliseconds that all members have used so far, system time included. */
  cpuMs(): number {
    return sum(this.members, ({ child }) => cpuMsOf(child?.pid));
  }

  /** Bytes of memory that the members hold, the largest of them. */
  rssBytes(): number {
    return Math.max(...this.members.map(({ child }) => rssBytesOf(child?.pid)));
  }

  async stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    await Promise.all(this.members.map((member) => end(member, signal)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}

/** Ends a member's process, and resolves when it is gone. */
export async function end(member: Member, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
  const { child } = member;
  if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
  const gone = new Promise((resolve) => child.once('exit', resolve));
  child.kill(signal);
  await gone;
}

/** CPU milliseconds of a process, from /proc/PID/stat. */
export function cpuMsOf(pid: number | undefined): number {
  if (pid === undefined) return 0;
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return ((Number(fields[11]) + Number(fields[12])) * 1000) / clockTicksPerSecond;
}

export function rssBytesOf(pid: number | undefined): number {
  if (pid === undefined) return 0;
  const kib = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return Number(kib ?? 0) * 1024;
}
