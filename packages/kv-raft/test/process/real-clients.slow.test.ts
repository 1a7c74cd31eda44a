// Runs etcd 2 era clients against a three-member Corral cluster, and kills the leader (SIGKILL)
// during their writes. No acknowledged write may be lost, and each client must fail over on its
// own.
import { spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import { createMemberConfigs, spawnEtcd2 } from '../support/etcd2.js';
import type { MemberConfig, Etcd2 } from '../support/etcd2.js';
import { get, parseV2Response } from '../support/api/exchange.js';
import { waitForStartup, temporaryDirectory } from '../support/member.js';
import { cleanEnvironment, stopChild, hasEtcdctl } from '../support/programs.js';

const clientsDir = join(import.meta.dirname, '../clients');
const roundsPerRun = 20;
/**
 * Rounds for the shell script, which starts etcdctl for each write. Corral's etcdctl gets fewer,
 * because Node starts more slowly.
 */
const [realEtcdctlRounds, corralEtcdctlRounds] = [20, 4];
const timeoutMs = 150_000;

function isInstalled(name: string, program: string, ...args: string[]): boolean {
  const { status } = spawnSync(program, args, { cwd: clientsDir, env: cleanEnvironment() });
  if (status !== 0) console.log(`${name} is not installed: skipping the tests that need it`);
  return status === 0;
}

// Use Debian's interpreter, because other Python installations do not see Debian's packages.
const python = '/usr/bin/python3';
const pythonEtcdFound = isInstalled('python3-etcd', python, '-c', 'import etcd');
const nodeEtcdFound = isInstalled('node-etcd', process.execPath, '-e', 'require("node-etcd")');

type ClientRun = {
  readonly code: number | null;
  readonly lines: readonly string[];
  /** The last acknowledged value of each key. */
  readonly acked: ReadonlyMap<string, number>;
  /** The values of the same keys, from quorum reads on a surviving member. */
  readonly stored: ReadonlyMap<string, number>;
};

/** All clients share these three members. A killed member is restarted before the next client runs. */
const directory = await temporaryDirectory();
const memberConfigs = await createMemberConfigs(directory.path, ['a', 'b', 'c']);
const members = new Map<string, Etcd2>();
const pollOptions = { timeoutMs, clock: systemClock };

async function startMembers(...selected: readonly MemberConfig[]): Promise<void> {
  // Use short timeouts to speed up failover. The clients retry whenever there is no leader.
  const fastTimingArgs = ['-heartbeat-interval', '50', '-election-timeout', '500'];
  for (const { name, args } of selected)
    members.set(name, spawnEtcd2([...args, ...fastTimingArgs]));
  await Promise.all(selected.map(({ url }) => waitForStartup(url)));
}

beforeAll(() => startMembers(...memberConfigs));
afterAll(async () => {
  for (const member of members.values()) await member[Symbol.asyncDispose]();
  await directory[Symbol.asyncDispose]();
});

/**
 * Runs a client to completion, and kills the leader partway through. A client's last write waits for
 * the end of its standard input, so even a fast client has to fail over.
 */
async function runWithLeaderKill(
  rounds: number,
  program: string,
  ...args: string[]
): Promise<ClientRun> {
  const endpoints = memberConfigs.map((member) => member.url).join(',');
  const client = spawn(program, args, {
    cwd: clientsDir,
    stdio: ['pipe', 'pipe', 'ignore'],
    env: cleanEnvironment({
      ACKS: String(rounds),
      ENDPOINTS: endpoints,
      ETCDCTL_API: '2',
      ETCDCTL_ENDPOINTS: endpoints,
    }),
  });
  try {
    let [output, isClosed] = ['', false];
    client.once('close', () => (isClosed = true));
    client.stdout.on('data', (data: Buffer) => (output += data.toString('utf8')));
    const countAcks = (): number => output.split('acked ').length - 1;
    await poll(() => (countAcks() >= rounds / 3 ? true : undefined), {
      ...pollOptions,
      what: 'some writes before the leader is killed',
    });
    const leader = await waitForLeader();
    await stopChild(members.get(leader.name)!.child, 'SIGKILL');
    client.stdin.end();
    await poll(() => isClosed || undefined, {
      ...pollOptions,
      what: `the client to finish without ${leader.name}`,
    });
    const lines = output.trim().split('\n');
    const acked = new Map(lines.flatMap(parseAck));
    const { url } = memberConfigs.find((member) => member !== leader)!;
    const stored = await readAll(url, [...acked.keys()]);
    return { code: client.exitCode, lines, acked, stored };
  } finally {
    await stopChild(client, 'SIGKILL');
    await startMembers(
      ...memberConfigs.filter(({ name }) => members.get(name)!.child.signalCode !== null),
    );
  }
}

function waitForLeader(): Promise<MemberConfig> {
  const fetchLeader = async (): Promise<MemberConfig | undefined> => {
    const { body } = await get(memberConfigs[0]!.url, '/v2/members/leader');
    const { name } = JSON.parse(body) as { readonly name?: string };
    return memberConfigs.find((member) => member.name === name);
  };
  return poll(fetchLeader, { ...pollOptions, what: 'a leader' });
}

function parseAck(line: string): [string, number][] {
  const [, key, value] = /^acked (\S+) (\d+)$/.exec(line) ?? [];
  return key === undefined ? [] : [[key, Number(value)]];
}

async function readAll(url: string, keys: readonly string[]): Promise<Map<string, number>> {
  const values = new Map<string, number>();
  for (const key of keys) {
    // An election fails a read with status 500, which says nothing about the key.
    const response = await poll(
      async () => {
        const attempt = await get(url, `/v2/keys${key}?quorum=true`);
        return attempt.status < 500 ? attempt : undefined;
      },
      { ...pollOptions, what: `a quorum read of ${key}` },
    );
    values.set(key, Number(parseV2Response(response).node?.value ?? Number.NaN));
  }
  return values;
}

describe('real clients when the leader is killed', () => {
  it.runIf(hasEtcdctl)(
    'loses no acknowledged write of a script that uses the real etcdctl',
    async () => {
      const result = await runWithLeaderKill(
        realEtcdctlRounds,
        '/bin/sh',
        'etcdctl.sh',
        'etcdctl',
        '/sh',
      );

      expect(result.code).toBe(0);
      expect(result.acked.size).toBe(realEtcdctlRounds + 7);
      expect(result.stored).toEqual(result.acked);
    },
    2 * timeoutMs,
  );

  it(
    'loses no acknowledged write of a script that uses Corral’s etcdctl',
    async () => {
      const corralEtcdctl = join(import.meta.dirname, '../../../../node_modules/.bin/etcdctl');

      const result = await runWithLeaderKill(
        corralEtcdctlRounds,
        '/bin/sh',
        'etcdctl.sh',
        corralEtcdctl,
        '/own',
      );

      expect(result.code).toBe(0);
      expect(result.acked.size).toBe(2 * corralEtcdctlRounds);
      expect(result.stored).toEqual(result.acked);
    },
    2 * timeoutMs,
  );

  it.runIf(pythonEtcdFound)(
    'keeps python-etcd’s lock exclusive and loses no increment',
    async () => {
      const result = await runWithLeaderKill(roundsPerRun, python, 'python-etcd.py');

      expect(result.code).toBe(0);
      expect(result.lines).toEqual(
        Array.from({ length: roundsPerRun }, (_, i) => `acked /py/count ${i + 1}`),
      );
      expect(result.stored).toEqual(result.acked);
    },
    2 * timeoutMs,
  );

  it.runIf(nodeEtcdFound)(
    'loses no acknowledged write or watch event of node-etcd',
    async () => {
      const result = await runWithLeaderKill(roundsPerRun, process.execPath, 'node-etcd.cjs');

      const watchedLines = result.lines.filter((line) => line.startsWith('seen '));
      expect(result.code).toBe(0);
      expect(result.stored).toEqual(result.acked);
      // A write whose response was lost is retried, so the watcher may print the same line twice.
      expect([...new Set(watchedLines)]).toEqual(
        Array.from({ length: roundsPerRun }, (_, i) => `seen /js/key${(i + 1) % 5} ${i + 1}`),
      );
    },
    2 * timeoutMs,
  );
});
