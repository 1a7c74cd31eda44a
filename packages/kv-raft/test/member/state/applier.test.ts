import type { Entry, MembershipChange } from '@corral/raft';
import type { Command, CommandResult } from '@corral/v2-store';
import { describe, expect, it } from 'vitest';
import { Applier } from '../../../src/member/state/applier.js';
import { LongCommand } from '../../../src/member/state/machine.js';
import { encodeChangeContext, publishCommand } from '../../../src/member/state/members.js';
import { encodeRequest } from '../../../src/disk/request-codec.js';
import { noopListener, takeSnapshot } from '../../support/applier-helpers.js';
import type { V3Command } from '../../../src/disk/request-codec.js';
import { StateSnapshotReader } from '../../../src/disk/state-snapshot.js';
import { Counter, addCommand, slowAddCommand } from '../../support/counter-machine.js';
import { setEntry } from '../../support/disk/entries.js';
import { setCommand } from '../../support/test-cluster.js';

function createApplier(v3?: Counter): { applier: Applier; events: string[] } {
  const events: string[] = [];
  const applier = new Applier(
    {
      onRequest: ({ sequence }, result) =>
        events.push(
          `${sequence} ${typeof result === 'number' ? result : (result as CommandResult | undefined)?.ok === true}`,
        ),
      onMembership: ({ kind, node }) => events.push(`${kind} ${node}`),
      onClusterData: () => void events.push('cluster data'),
    },
    { v3 },
  );
  return { applier, events };
}

function membershipEntry(index: number, kind: MembershipChange['kind'], node: string): Entry {
  const context = encodeChangeContext({
    peerUrls: [`http://${node}:2380`],
    session: 0,
    sequence: 0,
  });
  const data = new Uint8Array(0);
  return { index, term: 1, kind: 'membership', data, change: { kind, node, context } };
}

describe('Applier', () => {
  it('applies entries in order and skips duplicate commands', () => {
    const { applier, events } = createApplier();

    applier.apply(setEntry(1, 'a', 'first', { sequence: 1 }));
    applier.apply(setEntry(2, 'a', 'copy', { sequence: 1 }));
    applier.apply(setEntry(3, 'b', 'second', { sequence: 2 }));

    const read = applier.store.get('/1/a', { recursive: false, sorted: false });
    expect(read.ok && read.event.node.value).toBe('first');
    expect(events).toEqual(['1 true', '2 true']);
    expect(applier.appliedIndex).toBe(3);
  });

  it('keeps the old state visible until the last step of a snapshot restore', () => {
    const source = createApplier().applier;
    const target = createApplier().applier;
    for (let i = 1; i <= 2_000; i += 1) source.apply(setEntry(i, `k${i}`, 'x'.repeat(1_000)));
    target.apply(setEntry(1, 'old', 'x'));
    const hashBefore = target.store.hash();

    const steps = target.restoreInParts(source.snapshotMeta, takeSnapshot(source));
    let yieldCount = 0;
    for (; steps.next().done !== true; yieldCount += 1)
      expect(target.store.hash()).toBe(hashBefore);

    expect(yieldCount).toBeGreaterThan(10);
    expect(target.store.hash()).toBe(source.store.hash());
  });

  it('expires a large number of keys in steps of 1,000', () => {
    const { applier, events } = createApplier();
    const count = 2_500;
    for (let i = 1; i <= count; i += 1) applier.apply(setEntry(i, `k${i}`, 'x', { expiration: 5 }));
    const data = encodeRequest(
      { session: 7, sequence: count + 1, low: 1 },
      { kind: 'expire', now: 9 },
    );
    events.length = 0;

    applier.apply({ index: count + 1, term: 1, kind: 'command', data, change: undefined });
    const expiringCounts = [applier.store.expiringNodes];
    while (applier.isBusy) {
      applier.continue();
      expiringCounts.push(applier.store.expiringNodes);
    }

    expect(expiringCounts).toEqual([1_500, 500, 0]);
    expect([events, applier.appliedIndex, applier.store.index]).toEqual([
      [`${count + 1} false`],
      count + 1,
      2 * count,
    ]);
  });

  it('defers the cleanup after a large deletion', () => {
    const deferred: (() => void)[] = [];
    const applier = new Applier(noopListener, { defer: (run) => deferred.push(run) });
    const count = 2_500;
    for (let i = 1; i <= count; i += 1) {
      applier.apply(setEntry(i, `d/k${i}`, 'x', { expiration: 5 }));
    }
    const removal = { kind: 'delete', path: '/1/d', dir: true, recursive: true } as const;
    const data = encodeRequest({ session: 7, sequence: count + 1, low: 1 }, removal);

    applier.apply({ index: count + 1, term: 1, kind: 'command', data, change: undefined });
    const expiringCounts = [applier.store.expiringNodes];
    for (const run of deferred) {
      run();
      expiringCounts.push(applier.store.expiringNodes);
    }

    expect(expiringCounts).toEqual([500, 0]);
  });

  it('rejects a gap in the log', () => {
    const { applier } = createApplier();
    applier.apply(setEntry(1, 'a', 'x'));

    const applyWithGap = (): void => applier.apply(setEntry(3, 'a', 'x'));

    expect(applyWithGap).toThrow('entry 3 cannot follow 1: the log has a gap');
    expect(applyWithGap).toThrow(expect.objectContaining({ code: 'E_SNAPSHOT_CONTENT' }));
  });

  it('completes a read barrier entry without modifying the store', () => {
    const { applier, events } = createApplier();
    const data = encodeRequest({ session: 7, sequence: 4, low: 1 }, { kind: 'barrier' });

    applier.apply({ index: 1, term: 1, kind: 'command', data, change: undefined });

    expect(events).toEqual(['4 false']);
    expect(applier.store.stats().setsSuccess).toBe(0);
  });

  it('enables and disables authentication from log entries', () => {
    const { applier } = createApplier();
    const before = applier.auth.enabled;
    const [afterEnable, afterDisable] = ['true', 'false'].map((value, i) => {
      const id = { session: 7, sequence: i + 1, low: 1 };
      const data = encodeRequest(id, { ...setCommand('x', value), path: '/2/enabled' } as Command);
      applier.apply({ index: i + 1, term: 1, kind: 'command', data, change: undefined });
      return applier.auth.enabled;
    });

    expect([before, afterEnable, afterDisable]).toEqual([false, true, false]);
  });

  it('tracks current and removed members', () => {
    const { applier, events } = createApplier();

    applier.apply(membershipEntry(1, 'add', 'a1'));
    applier.apply(membershipEntry(2, 'add', 'b2'));
    applier.apply(membershipEntry(3, 'remove', 'b2'));

    expect(applier.members.list().map(({ id, peerUrls }) => [id, peerUrls])).toEqual([
      ['a1', ['http://a1:2380']],
    ]);
    expect([...applier.members.removed]).toEqual(['b2']);
    expect(events).toEqual(['add a1', 'add b2', 'remove b2']);
  });

  it('ignores a member that publishes its name after its removal', () => {
    const { applier } = createApplier();
    applier.apply(membershipEntry(1, 'add', 'a1'));
    applier.apply(membershipEntry(2, 'add', 'b2'));
    applier.apply(membershipEntry(3, 'remove', 'b2'));
    const capabilities = { level: 1, version: '2.3.8' };
    const latePublish = publishCommand({
      id: 'b2',
      name: 'two',
      clientUrls: ['http://b2:2379'],
      capabilities,
    });
    const data = encodeRequest({ session: 7, sequence: 1, low: 1 }, latePublish);

    applier.apply({ index: 4, term: 1, kind: 'command', data, change: undefined });

    expect(applier.members.list().map(({ id }) => id)).toEqual(['a1']);
    expect(applier.members.get('b2')).toBeUndefined();
  });

  it('restores keys, members and sessions from a snapshot', () => {
    const { applier } = createApplier();
    applier.apply(membershipEntry(1, 'add', 'a1'));
    for (let i = 2; i <= 40; i += 1) applier.apply(setEntry(i, `key-${i % 7}`, `value ${i}`));
    const other = createApplier();

    other.applier.restore({ index: 40, term: 1, voters: [] }, takeSnapshot(applier));
    other.applier.apply(setEntry(41, 'key-1', 'a copy', { sequence: 40 }));

    expect(other.applier.appliedIndex).toBe(41);
    expect(other.applier.members.list()).toEqual(applier.members.list());
    const readKeys = (instance: Applier): unknown =>
      instance.store.get('/1', { recursive: true, sorted: true });
    expect(readKeys(other.applier)).toEqual(readKeys(applier));
    expect(other.events).toEqual(['cluster data']);
  });

  it('rejects a snapshot with the wrong index or an unreadable header', () => {
    const { applier } = createApplier();
    applier.apply(setEntry(1, 'a', 'x'));
    const chunks = takeSnapshot(applier);
    const contentError = expect.objectContaining({ code: 'E_SNAPSHOT_CONTENT' }) as Error;

    expect(() =>
      createApplier().applier.restore({ index: 2, term: 1, voters: [] }, chunks),
    ).toThrow(contentError);
    expect(() => createApplier().applier.restore({ index: 1, term: 1, voters: [] }, [])).toThrow(
      contentError,
    );
    expect(() =>
      createApplier().applier.restore({ index: 1, term: 1, voters: [] }, [Buffer.from('{}')]),
    ).toThrow(contentError);
  });
});

function v3Entry(index: number, command: V3Command, term = 1): Entry {
  const id = { session: 7, sequence: index, low: 1 };
  const data = encodeRequest(id, { kind: 'v3', ...command });
  return { index, term, kind: 'command', data, change: undefined };
}

describe('Applier with a v3 state machine', () => {
  it('includes v3 data in snapshots only after the first v3 command', () => {
    const { applier, events } = createApplier(new Counter());
    applier.apply(setEntry(1, 'a', 'x'));
    const before = {
      meta: applier.snapshotMeta,
      chunks: takeSnapshot(applier),
      has: applier.hasV3,
    };
    applier.apply(v3Entry(2, addCommand(5), 4));
    const after = { meta: applier.snapshotMeta, chunks: takeSnapshot(applier), has: applier.hasV3 };

    const counter = new Counter();
    const other = createApplier(counter).applier;
    other.restore(after.meta, after.chunks);
    const restored = [counter.content.total, other.hasV3, other.appliedTerm];
    other.restore(before.meta, before.chunks);

    expect(events).toEqual(['1 true', '2 5']);
    expect([before.has, after.has]).toEqual([false, true]);
    expect(restored).toEqual([5, true, 4]);
    expect([counter.content.total, other.hasV3, other.appliedTerm]).toEqual([0, false, 1]);
    expect(() => createApplier().applier.restore(after.meta, after.chunks)).toThrow(
      'the snapshot contains v3 data',
    );
    expect(() => createApplier().applier.restore(before.meta, before.chunks)).not.toThrow();
  });

  it('accepts only commands that it can apply', () => {
    const { applier } = createApplier(new Counter());
    const v2Applier = createApplier().applier;
    const unknownCommand = v3Entry(1, { type: 3, bytes: new Uint8Array(1) }).data;
    const malformed = Buffer.alloc(3);

    const commands = [
      setEntry(1, 'a', 'x').data,
      v3Entry(1, addCommand(1)).data,
      unknownCommand,
      malformed,
    ];

    expect(commands.map((data) => applier.accepts(data))).toEqual([true, true, false, false]);
    // A v2-only member accepts v3 commands here, so that the feature gate can reject them with a
    // reason.
    expect(commands.map((data) => v2Applier.accepts(data))).toEqual([true, true, true, false]);
    expect(() => v2Applier.apply(v3Entry(1, addCommand(1)))).toThrow('entry 1 contains v3 data');
  });

  it('applies no other entry until a long-running command has finished', () => {
    const { applier, events } = createApplier(new Counter());
    applier.apply(v3Entry(1, slowAddCommand(3)));
    const states: unknown[] = [];
    while (applier.isBusy) {
      states.push([applier.appliedIndex, events.length]);
      expect(() => applier.apply(setEntry(1, 'a', 'x'))).toThrow('cannot follow');
      applier.continue();
    }
    applier.continue();

    expect(states).toEqual(Array(3).fill([0, 0]));
    expect([applier.appliedIndex, events]).toEqual([1, ['1 3']]);
  });

  it('cancels a long-running command when a snapshot is restored', () => {
    const source = createApplier(new Counter()).applier;
    source.apply(setEntry(1, 'a', 'x'));
    const cleanups: string[] = [];
    const steps = function* (): Generator<undefined, number> {
      try {
        for (let i = 0; i < 3; i += 1) yield;
        return 1;
      } finally {
        cleanups.push('cleaned up');
      }
    };
    const counter = Object.assign(new Counter(), { apply: () => new LongCommand(steps()) });
    const { applier, events } = createApplier(counter);
    applier.apply(v3Entry(1, slowAddCommand(3)));
    applier.continue();

    applier.restore(source.snapshotMeta, takeSnapshot(source));
    applier.continue();

    expect([applier.isBusy, applier.appliedIndex]).toEqual([false, 1]);
    expect(cleanups).toEqual(['cleaned up']);
    expect(events).toEqual(['cluster data']);
  });

  it('yields whenever the v3 state machine yields during a restore', () => {
    const source = createApplier(new Counter()).applier;
    source.apply(v3Entry(1, addCommand(5)));
    const counter = new Counter();
    const restoreInParts = function* (chunks: Iterable<Uint8Array> | undefined) {
      for (let i = 0; i < 7; i += 1) yield undefined;
      counter.restore(chunks);
    };
    const { applier } = createApplier(Object.assign(counter, { restoreInParts }));

    const steps = applier.restoreInParts(source.snapshotMeta, takeSnapshot(source));
    let yieldCount = 0;
    for (; steps.next().done !== true; yieldCount += 1) expect(counter.content.total).toBe(0);

    expect(yieldCount).toBeGreaterThanOrEqual(7);
    expect([counter.content.total, applier.appliedIndex]).toEqual([5, 1]);
  });
});

describe('Applier snapshot metadata', () => {
  it('records the voters, the learners and the last applied entry', () => {
    const { applier } = createApplier();
    const changes = [
      ['add', 'a1'],
      ['add', 'b2'],
      ['addLearner', 'c3'],
      ['addLearner', 'd4'],
      ['addLearner', 'b2'],
      ['update', 'c3'],
      ['update', 'e5'],
    ] as const;
    for (const [i, [kind, node]] of changes.entries())
      applier.apply(membershipEntry(i + 1, kind, node));
    const firstMeta = applier.snapshotMeta;
    applier.apply(membershipEntry(8, 'add', 'c3'));
    applier.apply(membershipEntry(9, 'remove', 'd4'));
    applier.apply({ ...membershipEntry(10, 'remove', 'b2'), term: 3 });

    expect(firstMeta).toEqual({ index: 7, term: 1, voters: ['a1', 'b2'], learners: ['c3', 'd4'] });
    expect(applier.snapshotMeta).toEqual({ index: 10, term: 3, voters: ['a1', 'c3'] });
    applier.restore(firstMeta, createSnapshot(7));
    expect(applier.snapshotMeta).toEqual(firstMeta);
    const singleVoterMeta = { index: 6, term: 1, voters: ['z9'] };
    applier.restore(singleVoterMeta, createSnapshot(6));
    expect(applier.snapshotMeta).toEqual(singleVoterMeta);
  });

  it('records which requests of each client session have been applied', () => {
    const { applier } = createApplier();
    for (const sequence of [2, 1]) {
      applier.apply(setEntry(applier.appliedIndex + 1, 'a', 'x', { sequence }));
    }

    const { header } = new StateSnapshotReader(takeSnapshot(applier));

    expect(header).toMatchObject({ index: 2, sessions: [[7, 1, 2, [1, 2]]] });
  });

  it("counts the bytes of applied entries, including a leader's empty entry", () => {
    const { applier, events } = createApplier();
    const empty = { ...membershipEntry(3, 'add', 'a1'), kind: 'empty', change: undefined } as const;
    const entries = [setEntry(1, 'a', 'x'), setEntry(2, 'b', 'xyz'), empty];
    for (const entry of entries) applier.apply(entry);

    expect([applier.appliedIndex, events]).toEqual([3, ['1 true', '2 true']]);
    expect(applier.appliedBytes).toBe(entries[0]!.data.length + entries[1]!.data.length);
  });
});

function createSnapshot(index: number): Uint8Array[] {
  const { applier } = createApplier();
  for (let i = 1; i <= index; i += 1) applier.apply(setEntry(i, 'a', 'x'));
  return takeSnapshot(applier);
}
