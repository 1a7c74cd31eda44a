// Tests --force-new-cluster, which turns one member into a single-member cluster that keeps all of
// its data.
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { poll, seededPrng, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import type { Entry, MembershipChange } from '@corral/raft';
import { Applier } from '../../src/member/state/applier.js';
import { forceNewCluster, toSingleMemberState } from '../../src/bootstrap/force-new-cluster.js';
import { backUp } from '../../src/backup/backup.js';
import { decodeChangeContext, encodeChangeContext } from '../../src/member/state/members.js';
import type { RecoveredState } from '../../src/disk/storage.js';
import { noopListener, takeSnapshot } from '../support/applier-helpers.js';
import { createMemberConfigs } from '../support/etcd2.js';
import { sendForm, get, listMembers, parseV2Response } from '../support/api/exchange.js';
import { startFromArgs, temporaryDirectory } from '../support/member.js';

function waitFor<T>(description: string, check: () => Promise<T | undefined>): Promise<T> {
  return poll(check, { what: description, timeoutMs: 30_000, clock: systemClock });
}

describe('-force-new-cluster on one of three members', () => {
  it('continues alone with its data and IDs, and treats the other members as removed', async () => {
    await using directory = await temporaryDirectory();
    const [a, b, c] = await createMemberConfigs(directory.path, ['a', 'b', 'c']);
    const cluster = await Promise.all([a!, b!, c!].map(({ args }) => startFromArgs(args)));
    await waitFor('a write', async () => {
      const { status } = await sendForm(a!.url, 'PUT', '/v2/keys/kept', 'value=yes');
      return status < 300 ? true : undefined;
    });
    await waitFor('all members to publish their attributes', async () => {
      const members = await listMembers(a!.url);
      return members.every(({ name }) => name !== '') ? true : undefined;
    });
    await Promise.all(cluster.map((member) => member.stop({ graceMs: 0 })));

    const forced = await startFromArgs([...a!.args, '-force-new-cluster']);
    const existingKey = parseV2Response(await get(a!.url, '/v2/keys/kept'));
    const membersAfterForce = await listMembers(a!.url);
    const putResponse = await sendForm(a!.url, 'PUT', '/v2/keys/new', 'value=1');
    let removedCount = 0;
    const formerMember = await startFromArgs(b!.args, undefined, {
      onRemoved: () => void (removedCount += 1),
    });
    await waitFor('b to learn that it was removed', () =>
      Promise.resolve(removedCount > 0 || undefined),
    );
    await formerMember.stop({ graceMs: 0 });
    await forced.stop({ graceMs: 0 });
    const restarted = await startFromArgs(a!.args);
    const newKey = parseV2Response(await get(a!.url, '/v2/keys/new'));
    const membersAfterRestart = await listMembers(a!.url);
    await restarted.stop({ graceMs: 0 });

    expect([forced.memberId, forced.clusterId]).toEqual([
      cluster[0]!.memberId,
      cluster[0]!.clusterId,
    ]);
    expect(existingKey.node?.value).toBe('yes');
    expect(membersAfterForce.map(({ id, name }) => [id, name])).toEqual([[forced.memberId, 'a']]);
    expect(putResponse.status).toBe(201);
    expect(newKey.node?.value).toBe('1');
    expect(membersAfterRestart).toEqual(membersAfterForce);
  });
});

describe('-force-new-cluster on a backup', () => {
  it('restores the data under new IDs with the configured peer URLs', async () => {
    await using directory = await temporaryDirectory();
    const [a] = await createMemberConfigs(directory.path, ['a']);
    const original = await startFromArgs(a!.args);
    await sendForm(a!.url, 'PUT', '/v2/keys/kept', 'value=yes');
    await original.stop({ graceMs: 1_000 });
    const backupDir = join(directory.path, 'copy');
    const deps = { clock: systemClock, logger: new RecordingLog(), pid: process.pid };
    const from = { dataDir: join(directory.path, 'a') };
    await backUp({ ...deps, prng: seededPrng(1), from, to: { dataDir: backupDir } });

    const restored = await startFromArgs([
      ...a!.args,
      '-data-dir',
      backupDir,
      '-force-new-cluster',
    ]);
    const existingKey = parseV2Response(await get(a!.url, '/v2/keys/kept'));
    const members = await listMembers(a!.url);
    await restored.stop({ graceMs: 0 });

    expect(existingKey.node?.value).toBe('yes');
    expect(restored.memberId).not.toBe(original.memberId);
    expect(members.map(({ id, peerURLs }) => [id, peerURLs])).toEqual([
      [restored.memberId, [a!.peerUrl]],
    ]);
  });
});

const emptyBytes = new Uint8Array(0);

function membershipEntry(index: number, kind: MembershipChange['kind'], node: string): Entry {
  const context = encodeChangeContext({ peerUrls: [`http://${node}:1`], session: 0, sequence: 0 });
  return { index, term: 1, kind: 'membership', data: emptyBytes, change: { kind, node, context } };
}

function recoveredState(overrides: Partial<RecoveredState>): RecoveredState {
  return {
    identity: { clusterId: 'c', memberId: 'a' },
    hardState: { term: 4, vote: undefined, commit: 2 },
    snapshot: undefined,
    entries: [],
    ...overrides,
  };
}

function describeChanges(entries: readonly Entry[]): string[] {
  return entries.map(({ index, term, change }) => {
    return `${index}/${term} ${change?.kind ?? ''} ${change?.node ?? ''}`;
  });
}

describe('forced membership changes', () => {
  it('appends removals of the other members to the log, in numeric ID order', () => {
    const writeEntry: Entry = {
      index: 4,
      term: 3,
      kind: 'command',
      data: Buffer.from('x'),
      change: undefined,
    };
    const entries = [
      membershipEntry(1, 'add', 'a'),
      membershipEntry(2, 'add', '10'),
      membershipEntry(3, 'add', 'b'),
      writeEntry,
    ];

    const { state, appended } = toSingleMemberState(recoveredState({ entries }));

    expect(describeChanges(appended)).toEqual(['5/4 remove b', '6/4 remove 10']);
    expect(state.entries).toEqual([...entries, ...appended]);
    expect(state.hardState).toEqual({ term: 4, vote: undefined, commit: 6 });
  });

  it('removes the members listed in the snapshot or added after it', () => {
    const meta = { index: 7, term: 2, voters: ['a', 'b', 'c'] };
    const entries = [
      membershipEntry(6, 'add', 'gone'),
      membershipEntry(8, 'remove', 'b'),
      membershipEntry(9, 'add', 'd'),
      membershipEntry(10, 'update', 'c'),
    ];

    const { appended } = toSingleMemberState(
      recoveredState({ entries, snapshot: { meta, chunks: [] } }),
    );

    expect(describeChanges(appended)).toEqual(['11/4 remove c', '12/4 remove d']);
  });

  it('adds the local member with etcd’s default URLs when restoring a backup', () => {
    const { appended } = toSingleMemberState(
      recoveredState({ entries: [membershipEntry(1, 'add', 'x')] }),
    );

    const [first] = appended;
    expect(describeChanges(appended)).toEqual(['2/4 add a', '3/4 remove x']);
    expect(decodeChangeContext(first!.change!.context).peerUrls).toEqual([
      'http://localhost:2380',
      'http://localhost:7001',
    ]);
  });

  it('makes the local member a voter if it was added but never connected', () => {
    const entries = [membershipEntry(1, 'add', 'x'), membershipEntry(2, 'update', 'a')];

    const { appended } = toSingleMemberState(recoveredState({ entries }));

    expect(describeChanges(appended)).toEqual(['3/4 add a', '4/4 remove x']);
  });

  it('promotes the local member if it is a learner, and removes other learners', () => {
    const meta = { index: 7, term: 2, voters: ['b'], learners: ['c'] };
    const entries = [membershipEntry(8, 'remove', 'b'), membershipEntry(9, 'addLearner', 'a')];

    const { appended } = toSingleMemberState(
      recoveredState({ entries, snapshot: { meta, chunks: [] } }),
    );

    expect(describeChanges(appended)).toEqual(['10/4 add a', '11/4 remove c']);
  });

  it('removes a member that the snapshot lists but that never became a voter', async () => {
    const applier = new Applier(noopListener);
    for (const entry of [membershipEntry(1, 'add', 'a'), membershipEntry(2, 'update', 'x')])
      applier.apply(entry);
    const meta = { index: 2, term: 1, voters: ['a'] };
    const snapshot = { meta, chunks: takeSnapshot(applier) };
    const storage = { save: () => Promise.resolve() };

    const state = await forceNewCluster(recoveredState({ snapshot }), storage, new RecordingLog());

    expect(describeChanges(state.entries)).toEqual(['3/4 remove x']);
  });

  it('commits the entire log and appends nothing if there are no other members', () => {
    const entries = [membershipEntry(1, 'add', 'a'), membershipEntry(2, 'update', 'a')];

    const { state, appended } = toSingleMemberState(
      recoveredState({ entries, hardState: { term: 4, vote: undefined, commit: 1 } }),
    );

    expect(appended).toEqual([]);
    expect(state.hardState.commit).toBe(2);
  });
});
