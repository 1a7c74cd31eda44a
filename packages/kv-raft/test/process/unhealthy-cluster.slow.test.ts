// Tests membership changes while one of three members is down. Corral's etcd must behave like etcd
// 3.4, which is also tested if it is installed.
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { createMemberConfigs, spawnEtcd2 } from '../support/etcd2.js';
import type { MemberConfig } from '../support/etcd2.js';
import { sendRawRequest, listMembers } from '../support/api/exchange.js';
import { changeMembership } from '../support/api/membership.js';
import { waitForStartup, temporaryDirectory } from '../support/member.js';
import { hasEtcd, reportLogOnFailure, spawnRealEtcd, stopChild } from '../support/programs.js';
import { V3Client } from '../support/api/v3-client.js';

const corralEtcd = join(import.meta.dirname, '../../bin/etcd.js');
/** Outlasts a stall of a busy host, so that only the test's faults cause an election. */
const electionMs = 4_000;
/** How long a member stays paused. It is longer than the election timeout. */
const pauseMs = electionMs + 1_500;
const pollOptions = { timeoutMs: 60_000, clock: systemClock };

type StartServer = (args: readonly string[]) => ChildProcess;

const startCorral: StartServer = (args) => spawnEtcd2(args, {}, corralEtcd).child;

async function startCluster(start: StartServer) {
  const directory = await temporaryDirectory();
  const memberConfigs = await createMemberConfigs(directory.path, ['a', 'b', 'c']);
  const toEtcdArgs = (args: readonly string[]): string[] => [
    ...args.map((arg) => arg.replace(/^-(?=[a-z])/, '--')),
    '--enable-v2',
    `--election-timeout=${electionMs}`,
  ];
  const processes = memberConfigs.map(({ args }) => start(toEtcdArgs(args)));
  for (const child of processes) reportLogOnFailure(child);
  onTestFinished(async () => {
    await Promise.all(processes.map((child) => stopChild(child, 'SIGKILL')));
    await directory[Symbol.asyncDispose]();
  });
  await Promise.all(memberConfigs.map(({ url }) => waitForStartup(url)));
  return { memberConfigs, processes };
}

function describeOutcome(request: Promise<unknown>): Promise<string> {
  return request.then(
    () => 'done',
    (error: unknown) => (error as Error).message.replace('etcdserver: ', ''),
  );
}

let probeCount = 0;

/**
 * Tests whether the cluster accepts membership changes, by adding an unreachable learner and
 * removing it again. Each call uses a new address, because the same address yields the same member
 * ID within one second.
 */
async function probeMembershipChange(client: V3Client): Promise<string> {
  probeCount += 1;
  const peerUrls = [`http://127.0.${Math.floor(probeCount / 250)}.${(probeCount % 250) + 1}:9`];
  const addOutcome = await describeOutcome(
    changeMembership(client, 'memberAdd', { peerUrls, isLearner: true }),
  );
  if (addOutcome !== 'done') return addOutcome;
  // Only one learner is allowed. If its removal failed, for example during an election, all later
  // probes would be rejected.
  await poll(async () => (await removeLearners(client)) || undefined, {
    ...pollOptions,
    what: 'the learner to be removed',
  });
  return 'done';
}

async function removeLearners(client: V3Client): Promise<boolean> {
  const { members } = await client.call('memberList', {});
  const learners = members.filter(({ isLearner }) => isLearner);
  const removals = learners.map(({ id }) =>
    describeOutcome(changeMembership(client, 'memberRemove', { id })),
  );
  return (await Promise.all(removals)).every((result) => result === 'done');
}

function waitForProbeOutcome(client: V3Client, expected: string): Promise<true> {
  const description = `"${expected}" as the outcome of a membership change`;
  return poll(async () => ((await probeMembershipChange(client)) === expected ? true : undefined), {
    ...pollOptions,
    what: description,
  });
}

/**
 * Waits until the remaining members have noticed that one is down, and accept writes again. They
 * may have to elect a new leader first.
 */
async function waitUntilUnhealthy(client: V3Client): Promise<void> {
  await waitForProbeOutcome(client, 'unhealthy cluster');
  const write = () => client.call('put', { key: 'k', value: 'u' });
  await poll(async () => ((await describeOutcome(write())) === 'done' ? true : undefined), {
    ...pollOptions,
    what: 'the surviving members to accept a write',
  });
}

/** Tries membership changes and writes through both APIs. `stopped` is the member that is down. */
async function runScenario([a, b, stopped]: readonly MemberConfig[], client: V3Client) {
  const members = await listMembers(a!.url);
  const idOf = ({ name }: MemberConfig): string =>
    members.find((member) => member.name === name)!.id;
  const remove = (member: MemberConfig): Promise<string> =>
    describeOutcome(changeMembership(client, 'memberRemove', { id: BigInt(`0x${idOf(member)}`) }));
  const path = `/v2/members/${idOf(b!)}`;
  return {
    'remove a running member': await remove(b!),
    'remove a running member through v2': (await sendRawRequest(a!.url, { method: 'DELETE', path }))
      .status,
    'add a member': await describeOutcome(
      changeMembership(client, 'memberAdd', { peerUrls: ['http://127.0.0.1:9'] }),
    ),
    write: await describeOutcome(client.call('put', { key: 'k', value: 'v' })),
    'remove the stopped member': await remove(stopped!),
    'write again': await describeOutcome(client.call('put', { key: 'k', value: 'w' })),
  };
}

const expectedOutcomes = {
  'remove a running member': 'unhealthy cluster',
  'remove a running member through v2': 500,
  'add a member': 'unhealthy cluster',
  write: 'done',
  'remove the stopped member': 'done',
  'write again': 'done',
};

it.runIf(hasEtcd)(
  'etcd 3.4 rejects membership changes that would endanger the remaining quorum',
  async () => {
    const { memberConfigs, processes } = await startCluster(spawnRealEtcd);
    using client = new V3Client(memberConfigs[0]!.url);
    await waitForProbeOutcome(client, 'done');

    await stopChild(processes[2]!, 'SIGKILL');
    await waitUntilUnhealthy(client);

    expect(await runScenario(memberConfigs, client)).toEqual(expectedOutcomes);
  },
);

it('Corral rejects unsafe membership changes once a member has exited, but not while it is paused', async () => {
  const { memberConfigs, processes } = await startCluster(startCorral);
  using firstClient = new V3Client(memberConfigs[0]!.url);
  await waitForProbeOutcome(firstClient, 'done');
  // Pause a follower, because requests to a paused leader would block.
  const { leader } = await firstClient.call('status', {});
  const leaderMember = (await listMembers(memberConfigs[0]!.url)).find(
    ({ id }) => BigInt(`0x${id}`) === leader,
  );
  const leaderIndex = memberConfigs.findIndex(({ name }) => name === leaderMember?.name);
  const [a, b, stopped] = [0, 1, 2].map((i) => (leaderIndex + i) % 3) as [number, number, number];
  using client = new V3Client(memberConfigs[a]!.url);
  // Each member judges by the age of its own connections.
  await waitForProbeOutcome(client, 'done');

  const pausedProcess = processes[stopped]!;
  pausedProcess.kill('SIGSTOP');
  const pausedAt = systemClock.now();
  while (systemClock.now() - pausedAt < pauseMs)
    expect(await probeMembershipChange(client)).toBe('done');
  await stopChild(pausedProcess, 'SIGKILL');
  await waitUntilUnhealthy(client);

  expect(
    await runScenario([memberConfigs[a]!, memberConfigs[b]!, memberConfigs[stopped]!], client),
  ).toEqual(expectedOutcomes);
});
