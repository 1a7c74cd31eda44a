// Tests the timers of watch streams: progress notifications for idle watches, and closing streams
// when the member has no leader.
import type { Sparse, WatchCreateRequest, WatchResponse } from '@corral/v3-protocol';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import type { StreamClient } from '../../../../src/api/v3/calls/calls.js';
import { V3Machine } from '../../../../src/api/v3/machine/v3-machine.js';
import { V3Member } from '../../../../src/api/v3/calls/v3-member.js';
import { WatchRegistry } from '../../../../src/api/v3/calls/watches.js';
import type { FailoverMode } from '../../../../src/config/failover.js';
import type { Backend, Member } from '../../../../src/member/common/backend.js';
import { idleBackend } from '../../../support/api/fake-backend.js';
import { anonymousCaller } from '../../../support/api/anonymous-caller.js';

const createDefaults = { rangeEnd: '', startRevision: 0, filters: [], prevKv: false, watchId: 0 };

class FakeClient implements StreamClient<WatchResponse> {
  readonly responses: Sparse<WatchResponse>[] = [];
  readonly errors: unknown[] = [];
  isWritable = true;
  send(response: Sparse<WatchResponse>): boolean {
    this.responses.push(response);
    return this.isWritable;
  }
  end(): void {
    this.errors.push(undefined);
  }
  fail(error: unknown): void {
    this.errors.push(error);
  }
}

function createFixture(
  size: number,
  leaderId: string | undefined,
  failover: FailoverMode = 'quick',
) {
  const clock = new ManualClock();
  const startedAt = clock.now();
  const defer = (run: () => void): void => void setImmediate(run);
  const machine = new V3Machine({ clock, defer });
  const member: Member = { id: 'a1', name: 'a', peerUrls: [], clientUrls: [] };
  const backend: Backend = {
    ...idleBackend,
    failover,
    get raft() {
      const leaderlessMs = leaderId === undefined ? clock.now() - startedAt : 0;
      return { ...idleBackend.raft, leaderId, leaderlessMs };
    },
    members: () => Array.from({ length: size }, () => member),
  };
  const watches = new WatchRegistry(new V3Member(backend, machine, clock), clock, 3_000);
  const client = new FakeClient();
  const stream = watches.open(client, anonymousCaller);
  const watch = (
    key: string,
    progressNotify: boolean,
    startRevision = 0,
    overrides: Partial<WatchCreateRequest> = {},
  ): void => {
    const request = { ...createDefaults, key, progressNotify, startRevision, fragment: false };
    const createRequest = { ...request, ...overrides };
    stream.receive({ createRequest, cancelRequest: undefined, progressRequest: undefined });
  };
  const requestProgress = (): void =>
    stream.receive({ createRequest: undefined, cancelRequest: undefined, progressRequest: {} });
  return { clock, machine, client, stream, watch, watches, requestProgress };
}

describe('a watch stream', () => {
  it('ends with a retryable error after three election timeouts without a leader', async () => {
    const { clock, client, watch, watches } = createFixture(3, undefined);
    watch('a', false);
    const waiterErrors: unknown[] = [];
    watches.register({ fail: (error) => waiterErrors.push(error) });
    watches.register({ fail: () => expect.fail('the waiter was unregistered') })();

    await clock.advance(3_000);
    const errorsBeforeDeadline = client.errors.length;
    await clock.advance(1_000);

    expect(errorsBeforeDeadline).toBe(0);
    expect(client.errors).toMatchObject([{ code: 14, message: 'etcdserver: lost the leader' }]);
    expect(waiterErrors).toEqual(client.errors);
  });

  it('ends at once if it is opened while the member is stopping', async () => {
    const { client, watches } = createFixture(1, 'a1');
    watches.close();
    watches.open(client, anonymousCaller);
    watches.register(client);
    await Promise.resolve();

    expect(client.errors.map(String)).toEqual(
      Array(3).fill('GrpcError: etcdserver: server stopped'),
    );
    expect(watches.stats.streams).toBe(0);
  });

  it('stays open if the member has a leader, is the only member, or uses --failover=etcd', async () => {
    const singleMember = createFixture(1, undefined);
    const withLeader = createFixture(3, 'b2');
    const withEtcdFailover = createFixture(3, undefined, 'etcd');

    await singleMember.clock.advance(10_000);
    await withLeader.clock.advance(10_000);
    await withEtcdFailover.clock.advance(10_000);

    const errors = [singleMember, withLeader, withEtcdFailover].flatMap(
      ({ client }) => client.errors,
    );
    expect(errors).toEqual([]);
  });

  it('sends progress notifications only to idle watches that requested them', async () => {
    const { clock, machine, client, watch } = createFixture(1, 'a1');
    const putDefaults = {
      lease: 0n,
      prevKv: false,
      ignoreValue: false,
      ignoreLease: false,
      value: '',
    };
    watch('busy', true);
    watch('silent', false);
    watch('quiet', true);
    machine.store.put({ ...putDefaults, key: 'busy' });
    client.responses.length = 0;

    await clock.advance(10 * 60 * 1_000);

    expect(client.responses).toMatchObject([{ watchId: 2, header: { revision: 2 } }]);
  });

  it("sends no progress notification until the store reaches the watch's start revision", async () => {
    const { clock, machine, client, watch, requestProgress } = createFixture(1, 'a1');
    const putDefaults = {
      lease: 0n,
      prevKv: false,
      ignoreValue: false,
      ignoreLease: false,
      value: '',
    };
    watch('quiet', true, 2);
    client.responses.length = 0;

    requestProgress();
    await clock.advance(20 * 60 * 1_000);
    const earlyResponses = [...client.responses];
    machine.store.put({ ...putDefaults, key: 'other' });
    requestProgress();
    await clock.advance(10 * 60 * 1_000);

    expect(earlyResponses).toEqual([]);
    const header = { revision: 2 };
    expect(client.responses).toMatchObject([
      { watchId: -1, header },
      { watchId: 0, header },
    ]);
  });

  it('counts the events that are queued by backpressure', () => {
    const { machine, client, stream, watch, watches } = createFixture(1, 'a1');
    watch('a', false, 0, { rangeEnd: 'z', fragment: true });
    const putDefaults = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
    const value = 'x'.repeat(1_500_000);
    const success = ['a', 'b', 'c'].map((key) => ({ requestPut: { ...putDefaults, key, value } }));
    const counts = (): readonly number[] => [watches.stats.pendingEvents, client.responses.length];

    client.isWritable = false;
    machine.store.txn({ compare: [], success, failure: [] });
    const countsWhileBlocked = counts();
    client.isWritable = true;
    stream.resume();

    expect([countsWhileBlocked, counts()]).toEqual([
      [2, 2],
      [0, 4],
    ]);
  });
});
