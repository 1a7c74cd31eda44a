// Runs etcd 2 era clients against a three-member Corral cluster, and kills the leader (SIGKILL)
// during their writes. No acknowledged write may be lost, and each client must fail over on its
// own.
import { spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import { planCluster, spawnEtcd2 } from '../support/etcd2.js';
import type { ClusterMember, Etcd2 } from '../support/etcd2.js';
import { get, parsed } from '../support/exchange.js';
import { settled, temporaryDirectory } from '../support/member.js';
import { cleanEnvironment, endChild, etcdctlFound } from '../support/programs.js';

const clients = join(import.meta.dirname, '../clients');
const acks = 20;
/**
 * Each write in the shell script starts etcdctl. Corral's etcdctl starts Node, which is slower, so
 * it runs fewer rounds.
 */
const [scriptAcks, ownAcks] = [20, 4];
const limitMs = 150_000;

function loads(what: string, program: string, ...words: string[]): boolean {
  const { status } = spawnSync(program, words, { cwd: clients, env: cleanEnvironment() });
  if (status !== 0) console.log(`${what} is not installed: skipping the tests that need it`);
  return status === 0;
}

// Use Debian's interpreter, because other Python installations do not see Debian's packages.
const python = '/usr/bin/python3';
const pythonEtcdFound = loads('python3-etcd', python, '-c', 'import etcd');
const nodeEtcdFound = loads('node-etcd', process.execPath, '-e', 'require("node-etcd")');

type Story = {
  readonly code: number | null;
  readonly lines: readonly string[];
  /** The last acknowledged value of each key. */
  readonly acked: ReadonlyMap<string, number>;
  /** The values of the same keys, from quorum reads on a surviving member. */
  readonly stored: ReadonlyMap<string, number>;
};

/** All clients share these three members. A killed member is restarted before the next client runs. */
const directory = await temporaryDirectory();
const plan = await planCluster(directory.path, ['a', 'b', 'c']);
const members = new Map<string, Etcd2>();
const waited = { timeoutMs: limitMs, clock: systemClock };

async function start(...chosen: readonly ClusterMember[]): Promise<void> {
  // Use short timeouts to speed up failover. The clients retry whenever there is no leader.
  const often = ['-heartbeat-interval', '50', '-election-timeout', '500'];
  for (const { name, words } of chosen) members.set(name, spawnEtcd2([...words, ...often]));
  await Promise.all(chosen.map(({ url }) => settled(url)));
}

beforeAll(() => start(...plan));
afterAll(async () => {
  for (const one of members.values()) await one[Symbol.asyncDispose]();
  await directory[Symbol.asyncDispose]();
});

/** Runs a client to completion, and kills the leader partway through. */
async function survive(rounds: number, program: string, ...words: string[]): Promise<Story> {
  const endpoints = plan.map((member) => member.url).join(',');
  const client = spawn(program, words, {
    cwd: clients,
    stdio: ['ignore', 'pipe', 'ignore'],
    env: cleanEnvironment({
      ACKS: String(rounds),
      ENDPOINTS: endpoints,
      ETCDCTL_API: '2',
      ETCDCTL_ENDPOINTS: endpoints,
    }),
  });
  try {
    let output = '';
    client.stdout.on('data', (data: Buffer) => (output += data.toString('utf8')));
    const acknowledged = (): number => output.split('acked ').length - 1;
    await poll(() => (acknowledged() >= rounds / 3 ? true : undefined), {
      ...waited,
      what: 'some writes before the leader is killed',
    });
    const leader = await leaderNow();
    await endChild(members.get(leader.name)!.child, 'SIGKILL');
    await poll(() => client.exitCode ?? client.signalCode ?? undefined, {
      ...waited,
      what: `the client to finish without ${leader.name}`,
    });
    const lines = output.trim().split('\n');
    const acked = new Map(lines.flatMap(readAck));
    const { url } = plan.find((member) => member !== leader)!;
    const stored = await readAll(url, [...acked.keys()]);
    return { code: client.exitCode, lines, acked, stored };
  } finally {
    await endChild(client, 'SIGKILL');
    await start(...plan.filter(({ name }) => members.get(name)!.child.signalCode !== null));
  }
}

function leaderNow(): Promise<ClusterMember> {
  const ask = async (): Promise<ClusterMember | undefined> => {
    const { body } = await get(plan[0]!.url, '/v2/members/leader');
    const { name } = JSON.parse(body) as { readonly name?: string };
    return plan.find((member) => member.name === name);
  };
  return poll(ask, { ...waited, what: 'a leader' });
}

function readAck(line: string): [string, number][] {
  const [, key, value] = /^acked (\S+) (\d+)$/.exec(line) ?? [];
  return key === undefined ? [] : [[key, Number(value)]];
}

async function readAll(url: string, keys: readonly string[]): Promise<Map<string, number>> {
  const found = new Map<string, number>();
  for (const key of keys) {
    const answer = await get(url, `/v2/keys${key}?quorum=true`);
    found.set(key, Number(parsed(answer).node?.value ?? Number.NaN));
  }
  return found;
}

describe('real clients when the leader is killed', () => {
  it.runIf(etcdctlFound)(
    'loses no acknowledged write of a script that uses the real etcdctl',
    async () => {
      const story = await survive(scriptAcks, '/bin/sh', 'etcdctl.sh', 'etcdctl', '/sh');

      expect(story.code).toBe(0);
      expect(story.acked.size).toBe(scriptAcks + 7);
      expect(story.stored).toEqual(story.acked);
    },
    2 * limitMs,
  );

  it(
    'loses no acknowledged write of a script that uses Corral’s etcdctl',
    async () => {
      const own = join(import.meta.dirname, '../../../../node_modules/.bin/etcdctl');

      const story = await survive(ownAcks, '/bin/sh', 'etcdctl.sh', own, '/own');

      expect(story.code).toBe(0);
      expect(story.acked.size).toBe(2 * ownAcks);
      expect(story.stored).toEqual(story.acked);
    },
    2 * limitMs,
  );

  it.runIf(pythonEtcdFound)(
    'keeps python-etcd’s lock exclusive and loses no increment',
    async () => {
      const story = await survive(acks, python, 'python-etcd.py');

      expect(story.code).toBe(0);
      expect(story.lines).toEqual(
        Array.from({ length: acks }, (_, i) => `acked /py/count ${i + 1}`),
      );
      expect(story.stored).toEqual(story.acked);
    },
    2 * limitMs,
  );

  it.runIf(nodeEtcdFound)(
    'loses no acknowledged write of node-etcd, whose watcher sees all writes in order',
    async () => {
      const story = await survive(acks, process.execPath, 'node-etcd.cjs');

      const seen = story.lines.filter((line) => line.startsWith('seen '));
      expect(story.code).toBe(0);
      expect(story.stored).toEqual(story.acked);
      // A write whose response was lost is retried, so the watcher may print the same line twice.
      expect([...new Set(seen)]).toEqual(
        Array.from({ length: acks }, (_, i) => `seen /js/key${(i + 1) % 5} ${i + 1}`),
      );
    },
    2 * limitMs,
  );
});
