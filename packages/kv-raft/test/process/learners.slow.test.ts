// Follows a learner from its addition to its promotion, as clients see it. The same scenario runs
// against Corral and, if it is installed, against etcd 3.4.
import { spawn } from 'node:child_process';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { planCluster, spawnEtcd2 } from '../support/etcd2.js';
import type { ClusterMember } from '../support/etcd2.js';
import { get } from '../support/exchange.js';
import { settled, temporaryDirectory } from '../support/member.js';
import { cleanEnvironment, endChild, etcdFound } from '../support/programs.js';
import { V3Client } from '../support/v3-client.js';
import type { CallFailure } from '../support/v3-client.js';

type Start = (words: readonly string[]) => void;

function startOurs(words: readonly string[]): void {
  const started = spawnEtcd2([...words, '--enable-v3']);
  onTestFinished(() => started[Symbol.asyncDispose]());
}

function startReal(words: readonly string[]): void {
  const options = { stdio: 'ignore', env: cleanEnvironment() } as const;
  const child = spawn('etcd', [...words, '--enable-v2'], options);
  onTestFinished(() => endChild(child, 'SIGKILL'));
}

function clientOf({ url }: ClusterMember): V3Client {
  const client = new V3Client(url);
  onTestFinished(() => client[Symbol.dispose]());
  return client;
}

/** Returns the outcome of each step, by name. */
async function tell(start: Start): Promise<Readonly<Record<string, unknown>>> {
  const directory = await temporaryDirectory();
  onTestFinished(() => directory[Symbol.asyncDispose]());
  const [a, b] = (await planCluster(directory.path, ['a', 'b'])) as [ClusterMember, ClusterMember];
  const told: Record<string, unknown> = {};
  const note = async (what: string, asked: Promise<unknown>): Promise<void> => {
    told[what] = await asked.then(
      () => 'done',
      (error: unknown) => (error as Error).message.replace('etcdserver: ', ''),
    );
  };
  start([...a.words, '-initial-cluster', `a=${a.peerUrl}`]);
  await settled(a.url);
  const voter = clientOf(a);
  await voter.call('put', { key: 'k', value: 'v' });

  const added = await voter.call('memberAdd', { peerUrls: [b.peerUrl], isLearner: true });
  const id = added.member!.id;
  told['added'] = added.members.map(({ name, isLearner }) => [name, isLearner]).sort();
  await note('promoted before catching up', voter.call('memberPromote', { id }));
  await note('another', voter.call('memberAdd', { peerUrls: ['http://c:1'], isLearner: true }));
  start([...b.words, '-initial-cluster-state', 'existing']);
  await settled(b.url);
  const learner = clientOf(b);
  const hasName = async (): Promise<true | undefined> => {
    const { members } = await voter.call('memberList', {});
    return members.every(({ name }) => name !== '') ? true : undefined;
  };
  await poll(hasName, { what: 'the name of the learner', timeoutMs: 30_000, clock: systemClock });

  await note('linearizable read on learner', learner.call('range', { key: 'k' }));
  const { kvs } = await learner.call('range', { key: 'k', serializable: true });
  told['serializable read on learner'] = kvs.map(({ value }) => value);
  await note('write on learner', learner.call('put', { key: 'k', value: 'w' }));
  told['gRPC code on learner'] = await learner
    .call('put', { key: 'k' })
    .catch((error: unknown) => (error as CallFailure).code);
  await note('member list on learner', learner.call('memberList', {}));
  await note('promote on learner', learner.call('memberPromote', { id }));
  told['status on learner'] = (await learner.call('status', {})).isLearner;
  told['health on learner'] = (await get(b.url, '/health')).status;
  told['v2 members mention learners'] = (await get(b.url, '/v2/members')).body.includes('earner');
  await note('leadership transfer to learner', voter.call('moveLeader', { targetId: id }));

  await note('promoted', voter.call('memberPromote', { id }));
  await note('promoted again', voter.call('memberPromote', { id }));
  const { members } = await voter.call('memberList', {});
  told['listed'] = members.map(({ name, isLearner }) => [name, isLearner]).sort();
  const reads = (): Promise<true | undefined> =>
    learner.call('range', { key: 'k' }).then(
      () => true,
      () => undefined,
    );
  await poll(reads, { what: 'a read by the new voter', timeoutMs: 30_000, clock: systemClock });
  return told;
}

const unserved = 'rpc not supported for learner';
const story = {
  added: [
    ['', true],
    ['a', false],
  ],
  'promoted before catching up': 'can only promote a learner member which is in sync with leader',
  another: 'too many learner members in cluster',
  'linearizable read on learner': unserved,
  'serializable read on learner': ['v'],
  'write on learner': unserved,
  // This code (FailedPrecondition) makes 3.6 clients fail over to the next member.
  'gRPC code on learner': 9,
  'member list on learner': unserved,
  'promote on learner': unserved,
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
    expect(await tell(startOurs)).toEqual(story);
  });

  it.runIf(etcdFound)('behaves the same in etcd 3.4', async () => {
    expect(await tell(startReal)).toEqual({ ...story, 'gRPC code on learner': 14 });
  });
});
