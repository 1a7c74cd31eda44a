// Tests --force-new-cluster, with which one of three members continues alone with all of its data.
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { poll, seededPrng, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import type { Entry, MembershipChange } from '@corral/raft';
import { Applier } from '../../src/member/applier.js';
import { forceNewCluster, standalone } from '../../src/bootstrap/force-new-cluster.js';
import { backUp } from '../../src/backup/backup.js';
import { decodeChangeContext, encodeChangeContext } from '../../src/member/members.js';
import type { RecoveredState } from '../../src/disk/storage.js';
import { nobody, snapshotOf } from '../support/applying.js';
import { planCluster } from '../support/etcd2.js';
import { form, get, membersOf, parsed } from '../support/exchange.js';
import { start, temporaryDirectory } from '../support/member.js';

function until<T>(what: string, look: () => Promise<T | undefined>): Promise<T> {
  return poll(look, { what, timeoutMs: 30_000, clock: systemClock });
}

describe('-force-new-cluster on one of three members', () => {
  it('keeps data and IDs, accepts writes, and rejects former members as removed', async () => {
    await using directory = await temporaryDirectory();
    const [a, b, c] = await planCluster(directory.path, ['a', 'b', 'c']);
    const all = await Promise.all([a!, b!, c!].map(({ words }) => start(words)));
    await until('a write', async () => {
      const { status } = await form(a!.url, 'PUT', '/v2/keys/kept', 'value=yes');
      return status < 300 ? true : undefined;
    });
    await until('all members to publish their attributes', async () => {
      const members = await membersOf(a!.url);
      return members.every(({ name }) => name !== '') ? true : undefined;
    });
    await Promise.all(all.map((member) => member.stop({ graceMs: 0 })));

    const forced = await start([...a!.words, '-force-new-cluster']);
    const kept = parsed(await get(a!.url, '/v2/keys/kept'));
    const alone = await membersOf(a!.url);
    const written = await form(a!.url, 'PUT', '/v2/keys/new', 'value=1');
    let removed = 0;
    const former = await start(b!.words, undefined, { onRemoved: () => void (removed += 1) });
    await until('b to learn that it was removed', () => Promise.resolve(removed > 0 || undefined));
    await former.stop({ graceMs: 0 });
    await forced.stop({ graceMs: 0 });
    const again = await start(a!.words);
    const later = parsed(await get(a!.url, '/v2/keys/new'));
    const stillAlone = await membersOf(a!.url);
    await again.stop({ graceMs: 0 });

    expect([forced.memberId, forced.clusterId]).toEqual([all[0]!.memberId, all[0]!.clusterId]);
    expect(kept.node?.value).toBe('yes');
    expect(alone.map(({ id, name }) => [id, name])).toEqual([[forced.memberId, 'a']]);
    expect(written.status).toBe(201);
    expect(later.node?.value).toBe('1');
    expect(stillAlone).toEqual(alone);
  });
});

describe('-force-new-cluster on a backup', () => {
  it('restores the data under new IDs with the configured peer URLs', async () => {
    await using directory = await temporaryDirectory();
    const [a] = await planCluster(directory.path, ['a']);
    const first = await start(a!.words);
    await form(a!.url, 'PUT', '/v2/keys/kept', 'value=yes');
    await first.stop({ graceMs: 1_000 });
    const copy = join(directory.path, 'copy');
    const common = { clock: systemClock, logger: new RecordingLog(), pid: process.pid };
    const from = { dataDir: join(directory.path, 'a') };
    await backUp({ ...common, prng: seededPrng(1), from, to: { dataDir: copy } });

    const restored = await start([...a!.words, '-data-dir', copy, '-force-new-cluster']);
    const kept = parsed(await get(a!.url, '/v2/keys/kept'));
    const members = await membersOf(a!.url);
    await restored.stop({ graceMs: 0 });

    expect(kept.node?.value).toBe('yes');
    expect(restored.memberId).not.toBe(first.memberId);
    expect(members.map(({ id, peerURLs }) => [id, peerURLs])).toEqual([
      [restored.memberId, [a!.peerUrl]],
    ]);
  });
});

const empty = new Uint8Array(0);

function membership(index: number, kind: MembershipChange['kind'], node: string): Entry {
  const context = encodeChangeContext({ peerUrls: [`http://${node}:1`], session: 0, sequence: 0 });
  return { index, term: 1, kind: 'membership', data: empty, change: { kind, node, context } };
}

function recovered(more: Partial<RecoveredState>): RecoveredState {
  return {
    identity: { clusterId: 'c', memberId: 'a' },
    hardState: { term: 4, vote: undefined, commit: 2 },
    snapshot: undefined,
    entries: [],
    ...more,
  };
}

function decreed(entries: readonly Entry[]): string[] {
  return entries.map(({ index, term, change }) => {
    return `${index}/${term} ${change?.kind ?? ''} ${change?.node ?? ''}`;
  });
}

describe('forced membership changes', () => {
  it('removes the other members in numeric ID order, after the uncommitted entries', () => {
    const write: Entry = {
      index: 4,
      term: 3,
      kind: 'command',
      data: Buffer.from('x'),
      change: undefined,
    };
    const entries = [
      membership(1, 'add', 'a'),
      membership(2, 'add', '10'),
      membership(3, 'add', 'b'),
      write,
    ];

    const { state, appended } = standalone(recovered({ entries }));

    expect(decreed(appended)).toEqual(['5/4 remove b', '6/4 remove 10']);
    expect(state.entries).toEqual([...entries, ...appended]);
    expect(state.hardState).toEqual({ term: 4, vote: undefined, commit: 6 });
  });

  it('accounts for the members in the snapshot and the changes after it', () => {
    const meta = { index: 7, term: 2, voters: ['a', 'b', 'c'] };
    const entries = [
      membership(6, 'add', 'gone'),
      membership(8, 'remove', 'b'),
      membership(9, 'add', 'd'),
      membership(10, 'update', 'c'),
    ];

    const { appended } = standalone(recovered({ entries, snapshot: { meta, chunks: [] } }));

    expect(decreed(appended)).toEqual(['11/4 remove c', '12/4 remove d']);
  });

  it('adds the local member with etcd’s default URLs if it is missing, as after a backup', () => {
    const { appended } = standalone(recovered({ entries: [membership(1, 'add', 'x')] }));

    const [first] = appended;
    expect(decreed(appended)).toEqual(['2/4 add a', '3/4 remove x']);
    expect(decodeChangeContext(first!.change!.context).peerUrls).toEqual([
      'http://localhost:2380',
      'http://localhost:7001',
    ]);
  });

  it('adds the local member if it was announced but is not yet a voter', () => {
    const entries = [membership(1, 'add', 'x'), membership(2, 'update', 'a')];

    const { appended } = standalone(recovered({ entries }));

    expect(decreed(appended)).toEqual(['3/4 add a', '4/4 remove x']);
  });

  it('promotes the local member if it is a learner, and removes other learners', () => {
    const meta = { index: 7, term: 2, voters: ['b'], learners: ['c'] };
    const entries = [membership(8, 'remove', 'b'), membership(9, 'addLearner', 'a')];

    const { appended } = standalone(recovered({ entries, snapshot: { meta, chunks: [] } }));

    expect(decreed(appended)).toEqual(['10/4 add a', '11/4 remove c']);
  });

  it('removes a member that was announced before the snapshot', async () => {
    const applier = new Applier(nobody);
    for (const one of [membership(1, 'add', 'a'), membership(2, 'update', 'x')]) applier.apply(one);
    const meta = { index: 2, term: 1, voters: ['a'] };
    const snapshot = { meta, chunks: snapshotOf(applier) };
    const storage = { save: () => Promise.resolve() };

    const state = await forceNewCluster(recovered({ snapshot }), storage, new RecordingLog());

    expect(decreed(state.entries)).toEqual(['3/4 remove x']);
  });

  it('appends nothing for a sole member, and commits its entire log', () => {
    const entries = [membership(1, 'add', 'a'), membership(2, 'update', 'a')];

    const { state, appended } = standalone(
      recovered({ entries, hardState: { term: 4, vote: undefined, commit: 1 } }),
    );

    expect(appended).toEqual([]);
    expect(state.hardState.commit).toBe(2);
  });
});
