// Watch streams over time: progress notifications for idle watches, and failing streams on a member
// that has lost its leader.
import type { Sparse, WatchCreateRequest, WatchResponse } from '@corral/etcd3';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import type { Client } from '../../../../src/api/v3/calls/calls.js';
import { V3Machine } from '../../../../src/api/v3/machine/v3-machine.js';
import { V3Member } from '../../../../src/api/v3/calls/v3-member.js';
import { Watches } from '../../../../src/api/v3/calls/watches.js';
import type { Failover } from '../../../../src/config/failover.js';
import type { Backend, Member } from '../../../../src/member/backend.js';
import { idleBackend } from '../../../support/served-backend.js';
import { anyone } from '../../../support/anyone.js';

const zeros = { rangeEnd: '', startRevision: 0, filters: [], prevKv: false, watchId: 0 };

class Reader implements Client<WatchResponse> {
  readonly told: Sparse<WatchResponse>[] = [];
  readonly errors: unknown[] = [];
  takesMore = true;
  send(response: Sparse<WatchResponse>): boolean {
    this.told.push(response);
    return this.takesMore;
  }
  end(): void {
    this.errors.push(undefined);
  }
  fail(error: unknown): void {
    this.errors.push(error);
  }
}

/** Opens a watch stream on a member of a cluster of `size`, with or without a leader. */
function watched(size: number, leaderId: string | undefined, failover: Failover = 'quick') {
  const clock = new ManualClock();
  const begin = clock.now();
  const defer = (run: () => void): void => void setImmediate(run);
  const machine = new V3Machine({ clock, defer });
  const one: Member = { id: 'a1', name: 'a', peerUrls: [], clientUrls: [] };
  const backend: Backend = {
    ...idleBackend,
    failover,
    get raft() {
      const leaderlessMs = leaderId === undefined ? clock.now() - begin : 0;
      return { ...idleBackend.raft, leaderId, leaderlessMs };
    },
    members: () => Array.from({ length: size }, () => one),
  };
  const watches = new Watches(new V3Member(backend, machine, clock), clock, 3_000);
  const reader = new Reader();
  const stream = watches.open(reader, anyone);
  const watch = (
    key: string,
    progressNotify: boolean,
    startRevision = 0,
    more: Partial<WatchCreateRequest> = {},
  ): void => {
    const request = { ...zeros, key, progressNotify, startRevision, fragment: false };
    const createRequest = { ...request, ...more };
    stream.take({ createRequest, cancelRequest: undefined, progressRequest: undefined });
  };
  const askProgress = (): void =>
    stream.take({ createRequest: undefined, cancelRequest: undefined, progressRequest: {} });
  return { clock, machine, reader, stream, watch, watches, askProgress };
}

describe('a watch stream', () => {
  it('ends with a retryable error after three election timeouts without a leader', async () => {
    const { clock, reader, watch, watches } = watched(3, undefined);
    watch('a', false);
    const waiting: unknown[] = [];
    watches.join({ fail: (error) => waiting.push(error) });
    watches.join({ fail: () => expect.fail('the waiter was unregistered') })();

    await clock.advance(3_000);
    const before = reader.errors.length;
    await clock.advance(1_000);

    expect(before).toBe(0);
    expect(reader.errors).toMatchObject([{ code: 14, message: 'etcdserver: lost the leader' }]);
    expect(waiting).toEqual(reader.errors);
  });

  it('ends at once if it is opened while the member is stopping', async () => {
    const { reader, watches } = watched(1, 'a1');
    watches.close();
    watches.open(reader, anyone);
    watches.join(reader);
    await Promise.resolve();

    expect(reader.errors.map(String)).toEqual(
      Array(3).fill('GrpcError: etcdserver: server stopped'),
    );
    expect(watches.figures.streams).toBe(0);
  });

  it("stays open on a single member, with a leader, or with etcd's failover", async () => {
    const alone = watched(1, undefined);
    const led = watched(3, 'b2');
    const asWithEtcd = watched(3, undefined, 'etcd');

    await alone.clock.advance(10_000);
    await led.clock.advance(10_000);
    await asWithEtcd.clock.advance(10_000);

    const all = [alone, led, asWithEtcd].flatMap(({ reader }) => reader.errors);
    expect(all).toEqual([]);
  });

  it('sends progress notifications only to idle watches that requested them', async () => {
    const { clock, machine, reader, watch } = watched(1, 'a1');
    const put = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false, value: '' };
    watch('busy', true);
    watch('silent', false);
    watch('quiet', true);
    machine.store.put({ ...put, key: 'busy' });
    reader.told.length = 0;

    await clock.advance(10 * 60 * 1_000);

    expect(reader.told).toMatchObject([{ watchId: 2, header: { revision: 2 } }]);
  });

  it('sends no progress for a future start revision until the store reaches it', async () => {
    const { clock, machine, reader, watch, askProgress } = watched(1, 'a1');
    const put = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false, value: '' };
    watch('quiet', true, 2);
    reader.told.length = 0;

    askProgress();
    await clock.advance(20 * 60 * 1_000);
    const before = [...reader.told];
    machine.store.put({ ...put, key: 'other' });
    askProgress();
    await clock.advance(10 * 60 * 1_000);

    expect(before).toEqual([]);
    const header = { revision: 2 };
    expect(reader.told).toMatchObject([
      { watchId: -1, header },
      { watchId: 0, header },
    ]);
  });

  it('counts the events that are queued by backpressure', () => {
    const { machine, reader, stream, watch, watches } = watched(1, 'a1');
    watch('a', false, 0, { rangeEnd: 'z', fragment: true });
    const zero = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
    const value = 'x'.repeat(1_500_000);
    const success = ['a', 'b', 'c'].map((key) => ({ requestPut: { ...zero, key, value } }));
    const seen = (): readonly number[] => [watches.figures.pendingEvents, reader.told.length];

    reader.takesMore = false;
    machine.store.txn({ compare: [], success, failure: [] });
    const blocked = seen();
    reader.takesMore = true;
    stream.goOn();

    expect([blocked, seen()]).toEqual([
      [2, 2],
      [0, 4],
    ]);
  });
});
