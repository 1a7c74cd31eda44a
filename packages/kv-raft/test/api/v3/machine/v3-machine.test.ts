// Tests the v3 state machine's snapshots, alarms, lease expiry and compaction.
import { deleteRangeRequest, putRequest, rpcs } from '@corral/v3-protocol';
import { ManualClock } from '@corral/kit/testing';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { alarmAction, alarmKind } from '../../../../src/api/v3/machine/alarms.js';
import { commandType, encodeInt64List } from '../../../../src/api/v3/machine/commands.js';
import { V3Machine } from '../../../../src/api/v3/machine/v3-machine.js';
import { Applier } from '../../../../src/member/state/applier.js';
import type { LongCommand } from '../../../../src/member/state/machine.js';
import { encodeRequest } from '../../../../src/disk/request-codec.js';
import { hasExtraSections } from '../../../../src/disk/state-snapshot.js';
import { noopListener, takeSnapshot } from '../../../support/applier-helpers.js';
import { setEntry } from '../../../support/disk/entries.js';

class TestLog {
  readonly machine: V3Machine;
  #index = 0;

  constructor(defer: (run: () => void) => void = setImmediate) {
    this.machine = new V3Machine({ clock: new ManualClock(), defer });
  }

  accepts(type: number, bytes: Uint8Array): boolean {
    return this.machine.accepts(this.#encode(type, bytes));
  }

  readonly run = (type: number, bytes: Uint8Array): unknown => {
    this.#index += 1;
    const data = this.#encode(type, bytes);
    const entry = {
      index: this.#index,
      term: 1,
      kind: 'command',
      data,
      change: undefined,
    } as const;
    return this.machine.apply(entry);
  };

  #encode(type: number, bytes: Uint8Array): Buffer {
    const id = { session: 1, sequence: this.#index, low: 1 };
    return encodeRequest(id, { kind: 'v3', type, bytes });
  }
}

describe('V3Machine', () => {
  it('restores users, keys, leases and alarms from a snapshot', () => {
    const log = new TestLog();
    log.run(commandType.userAdd, rpcs.userAdd.request.encode({ name: 'ann' }));
    log.run(commandType.leaseGrant, rpcs.leaseGrant.request.encode({ id: 7n, ttl: 9 }));
    log.run(commandType.put, putRequest.encode({ key: 'a', value: '1', lease: 7n }));
    const alarm = { memberId: 3n, alarm: alarmKind.noSpace };
    log.run(
      commandType.alarm,
      rpcs.alarm.request.encode({ ...alarm, action: alarmAction.activate }),
    );
    const restored = new TestLog();

    restored.machine.restore(takeSnapshot(log.machine, 10));

    const { auth, store, alarms, leaseTimes } = restored.machine;
    expect(auth.data()).toEqual(log.machine.auth.data());
    expect(auth.userNames()).toEqual(['ann']);
    expect(store.hash(0)).toEqual(log.machine.store.hash(0));
    expect(alarms.all).toEqual([alarm]);
    expect(leaseTimes.left(7n)).toBe(9_000);
    restored.machine.restore(undefined);
    expect([store.revision, store.leases(), alarms.all]).toEqual([1, [], []]);
    expect(auth.userNames()).toEqual([]);
  });

  it('keeps its old state until an incremental restore has finished', () => {
    const createMember = (
      value: string,
      keyCount: number,
    ): { applier: Applier; state: () => unknown } => {
      const { machine } = new TestLog();
      const applier = new Applier(noopListener, { v3: machine });
      applier.apply(setEntry(1, 'v2', value));
      for (let index = 2; index < 2 + keyCount; index += 1) {
        const bytes = putRequest.encode({ key: `key-${index}`, value });
        const id = { session: 1, sequence: index, low: 1 };
        const data = encodeRequest(id, { kind: 'v3', type: commandType.put, bytes });
        applier.apply({ index, term: 1, kind: 'command', data, change: undefined });
      }
      const state = (): unknown => [
        applier.appliedIndex,
        applier.store.hash(),
        machine.store.hash(0),
      ];
      return { applier, state };
    };
    const leader = createMember('new', 50);
    const follower = createMember('old', 2);
    const before = follower.state();
    const meta = { index: 51, term: 1, voters: [] };

    const steps = follower.applier.restoreInParts(meta, takeSnapshot(leader.applier));
    let pauses = 0;
    for (; steps.next().done !== true; pauses += 1) expect(follower.state()).toEqual(before);

    expect(pauses).toBeGreaterThan(10);
    expect(follower.state()).toEqual(leader.state());
  });

  it('includes compacted revisions in its size until it is defragmented', async () => {
    const { machine, run } = new TestLog();
    for (const value of ['1', '2', '3']) {
      run(commandType.put, putRequest.encode({ key: 'a', value: value.repeat(10_000) }));
    }
    const { bytes } = machine.store;
    run(commandType.compact, rpcs.compact.request.encode({ revision: machine.store.revision }));
    await machine.freed();
    run(commandType.put, putRequest.encode({ key: 'a', value: '4' }));

    expect(machine.store.bytes).toBeLessThan(bytes / 2);
    expect(machine.heldBytes).toBe(bytes);
    machine.defragment();
    expect(machine.heldBytes).toBe(machine.store.bytes);
  });

  it('ignores the expiry of a lease that was renewed after the leader proposed it', () => {
    const grant = rpcs.leaseGrant.request.encode({ id: 7n, ttl: 9 });
    const log = new TestLog();
    log.run(commandType.leaseGrant, grant);
    const { seen: appliedIndex } = log.machine;
    log.run(commandType.leaseRenew, encodeInt64List([7n]));
    const restored = new TestLog();
    restored.machine.restore(takeSnapshot(log.machine, 10));

    for (const { machine, run } of [log, restored]) {
      run(commandType.leaseExpire, encodeInt64List([1n, BigInt(appliedIndex), 7n]));
      expect(machine.store.lease(7n)).toBeDefined();
    }

    log.run(commandType.leaseExpire, encodeInt64List([1n, BigInt(log.machine.seen), 7n]));
    expect(log.machine.store.lease(7n)).toBeUndefined();
  });

  it('resolves freed() once a compaction has removed its revisions', async () => {
    const log = new TestLog();
    for (let i = 0; i < 20; i += 1) {
      log.run(commandType.put, putRequest.encode({ key: 'a', value: String(i) }));
    }
    log.run(commandType.compact, rpcs.compact.request.encode({ revision: 20 }));
    expect(log.machine.store.isCompacting).toBe(true);

    await log.machine.freed();

    expect(log.machine.store.isCompacting).toBe(false);
  });

  it('resumes compaction once a long-running command has finished', () => {
    const deferred: (() => void)[] = [];
    const { machine, run } = new TestLog((callback) => deferred.push(callback));
    const runDeferred = (): void => {
      while (deferred.length > 0) deferred.shift()?.();
    };
    for (let i = 0; i < 6_000; i += 1) run(commandType.put, putRequest.encode({ key: `k${i}` }));
    run(commandType.compact, rpcs.compact.request.encode({ revision: machine.store.revision }));

    const deletion = run(
      commandType.deleteRange,
      deleteRangeRequest.encode({ key: 'k', rangeEnd: 'l', prevKv: true }),
    );
    runDeferred();
    expect(machine.store.isCompacting).toBe(true);
    (deletion as LongCommand).finish();
    runDeferred();

    expect(machine.store.isCompacting).toBe(false);
  });

  it('rejects malformed commands, and does not crash when applying arbitrary bytes', async () => {
    const commands = fc.tuple(fc.integer({ min: 1, max: 22 }), fc.uint8Array({ maxLength: 40 }));
    const log = new TestLog();
    const malformed = Buffer.from([0x0a, 0x7f]);
    await fc.assert(
      fc.property(commands, ([type, bytes]) => {
        log.run(type, bytes);
      }),
    );
    const before = log.machine.store.hash(0);

    log.run(commandType.put, malformed);

    expect(log.machine.store.hash(0)).toEqual(before);
    expect(log.accepts(commandType.put, malformed)).toBe(false);
    expect(log.accepts(commandType.put, putRequest.encode({ value: 'no key' }))).toBe(false);
    expect(log.accepts(commandType.put, putRequest.encode({ key: 'a' }))).toBe(true);
    expect(log.accepts(200, Buffer.alloc(0))).toBe(false);
  });

  it('activates and deactivates only known kinds of alarms', () => {
    const log = new TestLog();
    const applyAlarm = (action: number, alarm: number): unknown =>
      log.run(commandType.alarm, rpcs.alarm.request.encode({ action, memberId: 3n, alarm }));
    const corrupt = { memberId: 3n, alarm: alarmKind.corrupt };

    expect(applyAlarm(alarmAction.activate, alarmKind.none)).toEqual({ ok: true, response: [] });
    expect(applyAlarm(alarmAction.activate, 77)).toEqual({ ok: true, response: [] });
    expect(applyAlarm(alarmAction.activate, corrupt.alarm)).toEqual({
      ok: true,
      response: [corrupt],
    });
    // Activating it again gives the same result.
    expect(applyAlarm(alarmAction.activate, corrupt.alarm)).toEqual({
      ok: true,
      response: [corrupt],
    });
    applyAlarm(7, corrupt.alarm);
    expect(log.machine.alarms.all).toEqual([corrupt]);

    expect(applyAlarm(alarmAction.deactivate, corrupt.alarm)).toEqual({
      ok: true,
      response: [corrupt],
    });
    expect(applyAlarm(alarmAction.deactivate, corrupt.alarm)).toEqual({ ok: true, response: [] });
  });

  it('is omitted from snapshots until it is used, so that older members can read them', () => {
    const applier = new Applier(noopListener, { v3: new TestLog().machine });

    const first = applier.beginSnapshot().next(1024);

    expect(hasExtraSections(first!)).toBe(false);
  });

  it('throws on a command from a later version', () => {
    expect(() => new TestLog().run(200, Buffer.alloc(0))).toThrow(
      /that this version does not support/,
    );
  });
});
