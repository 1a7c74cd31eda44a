// Follows a learner from its addition to its promotion, as clients see it. The same scenario runs
// against Corral and, if it is installed, against etcd 3.4.
import type { ChildProcess } from 'node:child_process';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  createMemberConfigs,
  slowElectionArgs,
  spawnEtcd2,
  stableLeaderArgs,
} from '../support/etcd2.js';
import type { MemberConfig } from '../support/etcd2.js';
import { get, listMembers } from '../support/api/exchange.js';
import { changeMembership } from '../support/api/membership.js';
import { waitForStartup, temporaryDirectory } from '../support/member.js';
import { hasEtcd, reportLogOnFailure, spawnRealEtcd, stopChild } from '../support/programs.js';
import { V3Client } from '../support/api/v3-client.js';
import type { CallFailure } from '../support/api/v3-client.js';

type StartServer = (args: readonly string[]) => ChildProcess;

const startCorral: StartServer = (args) =>
  spawnEtcd2([...args, ...stableLeaderArgs, '--enable-v3']).child;
const startRealEtcd: StartServer = (args) =>
  spawnRealEtcd([...args, ...slowElectionArgs, '--enable-v2']);

const notInSync = 'can only promote a learner member which is in sync with leader';

function waitFor<T>(what: string, attempt: () => Promise<T | undefined>): Promise<T> {
  return poll(attempt, { what, timeoutMs: 30_000, clock: systemClock });
}

/** Awaits `request`, whose result must be defined. If it hangs, fails with the name of the step. */
function runStep<T>(step: string, request: Promise<T>): Promise<T> {
  return waitFor(step, () => request);
}

function describeOutcome(request: Promise<unknown>): Promise<string> {
  return request.then(
    () => 'done',
    (error: unknown) => (error as Error).message.replace('etcdserver: ', ''),
  );
}

function connectClient({ url }: MemberConfig): V3Client {
  const client = new V3Client(url);
  onTestFinished(() => client[Symbol.dispose]());
  return client;
}

/** Adds a learner, sends it requests, and promotes it. Returns the outcome of each step, by name. */
async function runScenario(start: StartServer): Promise<Readonly<Record<string, unknown>>> {
  const directory = await temporaryDirectory();
  onTestFinished(() => directory[Symbol.asyncDispose]());
  const [a, b] = (await createMemberConfigs(directory.path, ['a', 'b'])) as [
    MemberConfig,
    MemberConfig,
  ];
  const outcomes: Record<string, unknown> = {};
  const recordValue = async (step: string, request: Promise<unknown>): Promise<void> => {
    outcomes[step] = await runStep(step, request);
  };
  const record = (step: string, request: Promise<unknown>): Promise<void> =>
    recordValue(step, describeOutcome(request));
  const startMember = async (member: MemberConfig, ...args: string[]): Promise<V3Client> => {
    const child = start([...member.args, ...args]);
    reportLogOnFailure(child);
    onTestFinished(() => stopChild(child, 'SIGKILL'));
    await waitForStartup(member.url);
    return connectClient(member);
  };
  const voter = await startMember(a, '-initial-cluster', `a=${a.peerUrl}`);
  await runStep('first write', voter.call('put', { key: 'k', value: 'v' }));

  const addLearner = (peerUrl: string) =>
    changeMembership(voter, 'memberAdd', { peerUrls: [peerUrl], isLearner: true });
  const added = await runStep('added', addLearner(b.peerUrl));
  const id = added.member!.id;
  const promote = () => changeMembership(voter, 'memberPromote', { id });
  outcomes['added'] = added.members.map(({ name, isLearner }) => [name, isLearner]).sort();
  await record('promoted before catching up', promote());
  await record('second learner', addLearner('http://c:1'));
  const learner = await startMember(b, '-initial-cluster-state', 'existing');
  // The learner's name follows the key in the log, so a member that lists it also has the key.
  for (const { name, url } of [a, b]) {
    await waitFor(`the name of the learner on ${name}`, async () =>
      (await listMembers(url)).find((member) => member.name === b.name),
    );
  }

  await record('linearizable read on learner', learner.call('range', { key: 'k' }));
  await recordValue(
    'serializable read on learner',
    learner
      .call('range', { key: 'k', serializable: true })
      .then(({ kvs }) => kvs.map(({ value }) => value)),
  );
  await record('write on learner', learner.call('put', { key: 'k', value: 'w' }));
  await recordValue(
    'gRPC code on learner',
    learner.call('put', { key: 'k' }).catch((error: unknown) => (error as CallFailure).code),
  );
  await record('member list on learner', learner.call('memberList', {}));
  await record('promote on learner', learner.call('memberPromote', { id }));
  await recordValue(
    'status on learner',
    learner.call('status', {}).then(({ isLearner }) => isLearner),
  );
  // etcd reports a member as unhealthy whenever a quorum read takes more than a second.
  outcomes['health on learner'] = await waitFor('health on learner', async () => {
    const { status } = await get(b.url, '/health');
    return status === 503 ? undefined : status;
  });
  await recordValue(
    'v2 members mention learners',
    get(b.url, '/v2/members').then(({ body }) => body.includes('earner')),
  );
  await record('leadership transfer to learner', voter.call('moveLeader', { targetId: id }));

  // etcd first checks that the member has acknowledged 90% of the log, even if it is a voter. In a
  // log this short, one entry in flight is too much, and only the rejection reveals that state.
  for (const step of ['promoted', 'promoted again']) {
    outcomes[step] = await waitFor(step, async () => {
      const outcome = await describeOutcome(promote());
      return outcome === notInSync ? undefined : outcome;
    });
  }
  const { members } = await runStep('listed', voter.call('memberList', {}));
  outcomes['listed'] = members.map(({ name, isLearner }) => [name, isLearner]).sort();
  await waitFor('a read by the new voter', () =>
    learner.call('range', { key: 'k' }).catch(() => undefined),
  );
  return outcomes;
}

const notSupportedOnLearner = 'rpc not supported for learner';
const expectedOutcomes = {
  added: [
    ['', true],
    ['a', false],
  ],
  'promoted before catching up': notInSync,
  'second learner': 'too many learner members in cluster',
  'linearizable read on learner': notSupportedOnLearner,
  'serializable read on learner': ['v'],
  'write on learner': notSupportedOnLearner,
  // This code (FailedPrecondition) makes 3.6 clients fail over to the next member.
  'gRPC code on learner': 9,
  'member list on learner': notSupportedOnLearner,
  'promote on learner': notSupportedOnLearner,
  'status on learner': true,
  'health on learner': 200,
  'v2 members mention learners': false,
  'leadership transfer to learner': 'bad leader transferee',
  promoted: 'done',
  'promoted again': 'can only promote a learner member',
  listed: [
    ['a', false],
    ['b', false],
  ],
};

describe('a learner', () => {
  it('replicates the log, rejects most requests, and becomes a voter when promoted', async () => {
    expect(await runScenario(startCorral)).toEqual(expectedOutcomes);
  });

  it.runIf(hasEtcd)('behaves the same in etcd 3.4', async () => {
    expect(await runScenario(startRealEtcd)).toEqual({
      ...expectedOutcomes,
      'gRPC code on learner': 14,
    });
  });
});
