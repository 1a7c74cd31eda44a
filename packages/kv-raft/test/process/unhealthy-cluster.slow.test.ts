// Tests membership changes while one of three members is down. Corral's etcd must behave like etcd
// 3.4, which is also tested if it is installed.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { planCluster, spawnEtcd2 } from '../support/etcd2.js';
import type { ClusterMember } from '../support/etcd2.js';
import { exchange, membersOf } from '../support/exchange.js';
import { settled, temporaryDirectory } from '../support/member.js';
import { cleanEnvironment, endChild, etcdFound } from '../support/programs.js';
import { V3Client } from '../support/v3-client.js';

const ownEtcd = join(import.meta.dirname, '../../bin/etcd.js');
/** Longer than the election timeout. */
const silentMs = 2_500;
const soon = { timeoutMs: 30_000, clock: systemClock };

type Start = (words: readonly string[]) => ChildProcess;

const startOurs: Start = (words) => spawnEtcd2(words, {}, ownEtcd).child;
const startReal: Start = (words) =>
  spawn('etcd', words, { stdio: 'ignore', env: cleanEnvironment() });

async function startThree(start: Start) {
  const directory = await temporaryDirectory();
  const plan = await planCluster(directory.path, ['a', 'b', 'c']);
  const flags = (words: readonly string[]): string[] => [
    ...words.map((word) => word.replace(/^-(?=[a-z])/, '--')),
    '--enable-v2',
  ];
  const started = plan.map(({ words }) => start(flags(words)));
  onTestFinished(async () => {
    await Promise.all(started.map((child) => endChild(child, 'SIGKILL')));
    await directory[Symbol.asyncDispose]();
  });
  await Promise.all(plan.map(({ url }) => settled(url)));
  return { plan, started };
}

function outcome(asked: Promise<unknown>): Promise<string> {
  return asked.then(
    () => 'done',
    (error: unknown) => (error as Error).message.replace('etcdserver: ', ''),
  );
}

let trials = 0;

/**
 * Adds an unreachable learner and removes it again. Each call uses a new address, because members
 * added with the same address within one second get the same ID.
 */
async function trial(client: V3Client): Promise<string> {
  trials += 1;
  const peerUrls = [`http://127.0.${Math.floor(trials / 250)}.${(trials % 250) + 1}:9`];
  const added = await outcome(client.call('memberAdd', { peerUrls, isLearner: true }));
  if (added !== 'done') return added;
  // Only one learner is allowed. If its removal failed, for example during an election, all later
  // probes would be rejected.
  await poll(async () => (await removeLearners(client)) || undefined, {
    ...soon,
    what: 'the learner to be removed',
  });
  return 'done';
}

async function removeLearners(client: V3Client): Promise<boolean> {
  const { members } = await client.call('memberList', {});
  const learners = members.filter(({ isLearner }) => isLearner);
  const removed = learners.map(({ id }) => outcome(client.call('memberRemove', { id })));
  return (await Promise.all(removed)).every((one) => one === 'done');
}

function untilTrial(client: V3Client, wanted: string): Promise<true> {
  const what = `"${wanted}" as the outcome of a membership change`;
  return poll(async () => ((await trial(client)) === wanted ? true : undefined), { ...soon, what });
}

/**
 * Waits until the survivors have noticed the loss and have a leader, since the stopped member may
 * have been the leader.
 */
async function untilRefused(client: V3Client): Promise<void> {
  await untilTrial(client, 'unhealthy cluster');
  const write = () => client.call('put', { key: 'k', value: 'u' });
  await poll(async () => ((await outcome(write())) === 'done' ? true : undefined), {
    ...soon,
    what: 'the surviving members to accept a write',
  });
}

/** Tries membership changes and writes through both APIs. `stopped` is the member that is down. */
async function tell([a, b, gone]: readonly ClusterMember[], client: V3Client) {
  const members = await membersOf(a!.url);
  const idOf = ({ name }: ClusterMember): string => members.find((one) => one.name === name)!.id;
  const remove = (member: ClusterMember): Promise<string> =>
    outcome(client.call('memberRemove', { id: BigInt(`0x${idOf(member)}`) }));
  const path = `/v2/members/${idOf(b!)}`;
  return {
    'remove a running member': await remove(b!),
    'remove a running member through v2': (await exchange(a!.url, { method: 'DELETE', path }))
      .status,
    'add a member': await outcome(client.call('memberAdd', { peerUrls: ['http://127.0.0.1:9'] })),
    write: await outcome(client.call('put', { key: 'k', value: 'v' })),
    'remove the stopped member': await remove(gone!),
    'write again': await outcome(client.call('put', { key: 'k', value: 'w' })),
  };
}

const told = {
  'remove a running member': 'unhealthy cluster',
  'remove a running member through v2': 500,
  'add a member': 'unhealthy cluster',
  write: 'done',
  'remove the stopped member': 'done',
  'write again': 'done',
};

it.runIf(etcdFound)(
  'etcd 3.4 rejects membership changes that would endanger the remaining quorum',
  async () => {
    const { plan, started } = await startThree(startReal);
    using client = new V3Client(plan[0]!.url);
    await untilTrial(client, 'done');

    await endChild(started[2]!, 'SIGKILL');
    await untilRefused(client);

    expect(await tell(plan, client)).toEqual(told);
  },
);

it('Corral rejects the same changes, and counts a paused member as healthy until it exits', async () => {
  const { plan, started } = await startThree(startOurs);
  using asker = new V3Client(plan[0]!.url);
  await untilTrial(asker, 'done');
  // Pause a follower, because requests to a paused leader would block.
  const { leader } = await asker.call('status', {});
  const leads = (await membersOf(plan[0]!.url)).find(({ id }) => BigInt(`0x${id}`) === leader);
  const first = plan.findIndex(({ name }) => name === leads?.name);
  const [a, b, gone] = [0, 1, 2].map((i) => (first + i) % 3) as [number, number, number];
  using client = new V3Client(plan[a]!.url);

  const last = started[gone]!;
  last.kill('SIGSTOP');
  const since = systemClock.now();
  while (systemClock.now() - since < silentMs) expect(await trial(client)).toBe('done');
  await endChild(last, 'SIGKILL');
  await untilRefused(client);

  expect(await tell([plan[a]!, plan[b]!, plan[gone]!], client)).toEqual(told);
});
