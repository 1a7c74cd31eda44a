// Follows a learner from its addition to its promotion, as clients see it. The same scenario runs
// against Corral and, if it is installed, against etcd 3.4.
import { spawn } from 'node:child_process';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createMemberConfigs, spawnEtcd2 } from '../support/etcd2.js';
import type { MemberConfig } from '../support/etcd2.js';
import { get } from '../support/api/exchange.js';
import { waitForStartup, temporaryDirectory } from '../support/member.js';
import { cleanEnvironment, stopChild, hasEtcd } from '../support/programs.js';
import { V3Client } from '../support/api/v3-client.js';
import type { CallFailure } from '../support/api/v3-client.js';

type StartServer = (args: readonly string[]) => void;

function startCorral(args: readonly string[]): void {
  const server = spawnEtcd2([...args, '--enable-v3']);
  onTestFinished(() => server[Symbol.asyncDispose]());
}

function startRealEtcd(args: readonly string[]): void {
  const options = { stdio: 'ignore', env: cleanEnvironment() } as const;
  const child = spawn('etcd', [...args, '--enable-v2'], options);
  onTestFinished(() => stopChild(child, 'SIGKILL'));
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
  const record = async (step: string, request: Promise<unknown>): Promise<void> => {
    outcomes[step] = await request.then(
      () => 'done',
      (error: unknown) => (error as Error).message.replace('etcdserver: ', ''),
    );
  };
  start([...a.args, '-initial-cluster', `a=${a.peerUrl}`]);
  await waitForStartup(a.url);
  const voter = connectClient(a);
  await voter.call('put', { key: 'k', value: 'v' });

  const added = await voter.call('memberAdd', { peerUrls: [b.peerUrl], isLearner: true });
  const id = added.member!.id;
  outcomes['added'] = added.members.map(({ name, isLearner }) => [name, isLearner]).sort();
  await record('promoted before catching up', voter.call('memberPromote', { id }));
  await record(
    'second learner',
    voter.call('memberAdd', { peerUrls: ['http://c:1'], isLearner: true }),
  );
  start([...b.args, '-initial-cluster-state', 'existing']);
  await waitForStartup(b.url);
  const learner = connectClient(b);
  const checkNamesPublished = async (): Promise<true | undefined> => {
    const { members } = await voter.call('memberList', {});
    return members.every(({ name }) => name !== '') ? true : undefined;
  };
  await poll(checkNamesPublished, {
    what: 'the name of the learner',
    timeoutMs: 30_000,
    clock: systemClock,
  });

  await record('linearizable read on learner', learner.call('range', { key: 'k' }));
  const { kvs } = await learner.call('range', { key: 'k', serializable: true });
  outcomes['serializable read on learner'] = kvs.map(({ value }) => value);
  await record('write on learner', learner.call('put', { key: 'k', value: 'w' }));
  outcomes['gRPC code on learner'] = await learner
    .call('put', { key: 'k' })
    .catch((error: unknown) => (error as CallFailure).code);
  await record('member list on learner', learner.call('memberList', {}));
  await record('promote on learner', learner.call('memberPromote', { id }));
  outcomes['status on learner'] = (await learner.call('status', {})).isLearner;
  outcomes['health on learner'] = (await get(b.url, '/health')).status;
  outcomes['v2 members mention learners'] = (await get(b.url, '/v2/members')).body.includes(
    'earner',
  );
  await record('leadership transfer to learner', voter.call('moveLeader', { targetId: id }));

  await record('promoted', voter.call('memberPromote', { id }));
  await record('promoted again', voter.call('memberPromote', { id }));
  const { members } = await voter.call('memberList', {});
  outcomes['listed'] = members.map(({ name, isLearner }) => [name, isLearner]).sort();
  const tryRead = (): Promise<true | undefined> =>
    learner.call('range', { key: 'k' }).then(
      () => true,
      () => undefined,
    );
  await poll(tryRead, { what: 'a read by the new voter', timeoutMs: 30_000, clock: systemClock });
  return outcomes;
}

const notSupportedOnLearner = 'rpc not supported for learner';
const expectedOutcomes = {
  added: [
    ['', true],
    ['a', false],
  ],
  'promoted before catching up': 'can only promote a learner member which is in sync with leader',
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
