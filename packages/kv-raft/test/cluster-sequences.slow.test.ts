// Replays recorded members API sequences against a three-member Corral cluster and, if it is
// installed, against etcd 3.4. strict.txt runs with -strict-reconfig-check, and lax.txt without.
// Set UPDATE_GOLDENS=1 to record.
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startMember } from '../src/server.js';
import { ClusterPlayer } from './sequences/cluster-player.js';
import { record, isRecording } from './sequences/record.js';
import { differsFromEtcd, parseSequences, withResponses } from './sequences/sequence.js';
import type { Sequence } from './sequences/sequence.js';
import { createMemberConfigs, slowElectionArgs, stableLeaderArgs } from './support/etcd2.js';
import type { MemberConfig } from './support/etcd2.js';
import { get, listMembers } from './support/api/exchange.js';
import { sendAndSettle } from './support/api/membership.js';
import { startOptions, temporaryDirectory } from './support/member.js';
import { cleanEnvironment, stopChild, hasEtcd } from './support/programs.js';

type Cluster = AsyncDisposable & { readonly urls: readonly string[] };
/**
 * An address that nothing listens on. Adding a member with this URL tests whether the cluster
 * accepts changes yet.
 */
const probeUrl = 'http://127.0.0.1:9';

type StartMembers = (
  members: readonly MemberConfig[],
  strict: boolean,
) => Promise<() => Promise<void>>;

const startCorral: StartMembers = async (members, strict) => {
  const started = await Promise.all(
    members.map(({ args }) =>
      startMember(
        startOptions(
          [...args, ...stableLeaderArgs, `-strict-reconfig-check=${strict}`],
          new RecordingLog(),
        ),
      ),
    ),
  );
  return async () => {
    await Promise.all(
      started.flatMap((member) => (member.kind === 'member' ? [member.stop({ graceMs: 0 })] : [])),
    );
  };
};

const startRealEtcd: StartMembers = (members, strict) => {
  const children = members.map(({ args }) => {
    const flags = args.map((arg) => arg.replace(/^-(?=[a-z])/, '--'));
    const extraArgs = ['--enable-v2', '--unsafe-no-fsync', `--strict-reconfig-check=${strict}`];
    return spawn('etcd', [...flags, ...slowElectionArgs, ...extraArgs], {
      stdio: 'ignore',
      env: cleanEnvironment(),
    });
  });
  return Promise.resolve(async () => {
    await Promise.all(children.map((child) => stopChild(child, 'SIGKILL')));
  });
};

async function startCluster(start: StartMembers, strict: boolean): Promise<Cluster> {
  const directory = await temporaryDirectory();
  const members = await createMemberConfigs(directory.path, ['a', 'b', 'c']);
  const urls = members.map(({ url }) => url);
  // The sequences remove the last member, so it must not be the leader: losing the leader would
  // block changes for a while. Start it only after the others have elected one.
  const stops = [await start(members.slice(0, -1), strict)];
  await poll(() => findLeaderUrl(urls[0]!), {
    what: 'a leader',
    timeoutMs: 40_000,
    clock: systemClock,
  });
  stops.push(await start(members.slice(-1), strict));
  await poll(() => isReady(urls), {
    what: 'three members that accept changes',
    timeoutMs: 40_000,
    clock: systemClock,
  });
  return {
    urls,
    async [Symbol.asyncDispose]() {
      await Promise.all(stops.map((stop) => stop()));
      await directory[Symbol.asyncDispose]();
    },
  };
}

async function findLeaderUrl(url: string): Promise<string | undefined> {
  const response = await get(url, '/v2/members/leader').catch(() => undefined);
  if (response?.status !== 200) return undefined;
  return (JSON.parse(response.body) as { readonly clientURLs: readonly string[] }).clientURLs[0];
}

/**
 * Returns true if every member lists exactly a, b and c. All are asked, because a follower may
 * learn of a change late.
 */
async function allListThreeMembers(urls: readonly string[]): Promise<true | undefined> {
  for (const url of urls) {
    const { body } = (await get(url, '/v2/members').catch(() => undefined)) ?? { body: '' };
    const names = Array.from(body.matchAll(/"name":"(.*?)"/g), ([, name]) => name);
    if (names.sort().join() !== 'a,b,c') return undefined;
  }
  return true;
}

/** Returns the IDs of the test members that earlier `isReady` calls added at `probeUrl` and failed to remove. */
async function listProbeMembers(url: string): Promise<readonly string[]> {
  const members = await listMembers(url);
  return members.flatMap(({ id, peerURLs }) => (peerURLs.includes(probeUrl) ? [id] : []));
}

/**
 * Returns true once all members have published their names and a change is accepted. etcd 3.4
 * rejects changes for the first five seconds.
 */
async function isReady(urls: readonly string[]): Promise<true | undefined> {
  // The sequences use the leader, and each member judges by the age of its own connections.
  const leaderUrl = await findLeaderUrl(urls[0]!);
  if (leaderUrl === undefined) return undefined;
  const remove = async (id: string): Promise<boolean> => {
    const removed = await sendAndSettle(leaderUrl, { method: 'DELETE', path: `/v2/members/${id}` });
    return removed.status === 204;
  };
  for (const id of await listProbeMembers(leaderUrl)) await remove(id);
  if ((await allListThreeMembers(urls)) === undefined) return undefined;
  const headers = { 'Content-Type': 'application/json' };
  const body = JSON.stringify({ peerURLs: [probeUrl] });
  const request = { method: 'POST', path: '/v2/members', headers, body };
  const added = await sendAndSettle(leaderUrl, request);
  if (added.status !== 201) return undefined;
  const { id } = JSON.parse(added.body) as { readonly id: string };
  if (!(await remove(id))) return undefined;
  await poll(() => allListThreeMembers(urls), {
    what: 'all members to see the removal',
    timeoutMs: 10_000,
    clock: systemClock,
  });
  return true;
}

/** Reduces the responses of steps that are marked as differing between etcd and Corral to their status line. */
function trimMarkedToStatus(sequence: Sequence): Sequence {
  const responses = sequence.steps.map((step) =>
    step.response.slice(0, differsFromEtcd(step) ? 1 : undefined),
  );
  return withResponses(sequence, responses);
}

const servers: readonly (readonly [string, StartMembers, boolean, boolean])[] = [
  ['etcd 3.4', startRealEtcd, hasEtcd, false],
  ['Corral etcd2', startCorral, true, true],
];

describe.each(['lax', 'strict'])('cluster/%s.txt', (name) => {
  const path = join(import.meta.dirname, 'sequences/cluster', `${name}.txt`);
  const read = (): readonly Sequence[] => parseSequences(readFileSync(path, 'utf8'));

  describe.each(servers.filter(([, , isAvailable]) => isAvailable))(
    '%s',
    (_name, start, _isAvailable, isCorral) => {
      let cluster: Cluster | undefined;
      let player: ClusterPlayer;
      const played: Sequence[] = [];

      beforeAll(async () => {
        cluster = await startCluster(start, name === 'strict');
        player = await ClusterPlayer.connect(cluster.urls[0]!);
      });
      afterAll(async () => {
        await cluster?.[Symbol.asyncDispose]();
        record(path, played, (step) =>
          isCorral ? !hasEtcd || differsFromEtcd(step) : !differsFromEtcd(step),
        );
      });

      it.each(read().map((sequence) => [sequence.name, sequence] as const))(
        '%s',
        async (_title, sequence) => {
          const responses = await player.play(sequence);

          const actual = withResponses(sequence, responses);
          played.push(actual);
          if (isRecording) return;
          if (isCorral) expect(actual).toEqual(sequence);
          else expect(trimMarkedToStatus(actual)).toEqual(trimMarkedToStatus(sequence));
        },
      );
    },
  );
});
