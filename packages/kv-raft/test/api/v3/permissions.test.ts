// Tests that permissions are checked against current state, so that a lagging member does not admit
// a user who has lost them.
import { compactionRequest, putRequest, rangeRequest, rpcs } from '@corral/v3-protocol';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { alarmAction, alarmKind } from '../../../src/api/v3/machine/alarms.js';
import type { Caller } from '../../../src/api/v3/calls/callers.js';
import { clusterCalls } from '../../../src/api/v3/calls/cluster-calls.js';
import { commandType } from '../../../src/api/v3/machine/commands.js';
import { kvCalls } from '../../../src/api/v3/calls/kv-calls.js';
import { maintenanceCalls } from '../../../src/api/v3/calls/maintenance-calls.js';
import { V3Machine } from '../../../src/api/v3/machine/v3-machine.js';
import { V3Member } from '../../../src/api/v3/calls/v3-member.js';
import type { Backend } from '../../../src/member/common/backend.js';
import { encodeRequest } from '../../../src/disk/request-codec.js';
import type { V3Command } from '../../../src/disk/request-codec.js';
import { anonymousCaller } from '../../support/api/anonymous-caller.js';

function createMachine(): V3Machine {
  const defer = (run: () => void): void => void setImmediate(run);
  const machine = new V3Machine({ clock: new ManualClock(), defer });
  for (const name of ['root', 'ann']) {
    machine.auth.addUser({ name, password: '', noPassword: true });
    machine.auth.grantRole(name, 'root');
  }
  machine.tokens.add('t', 'ann');
  return machine;
}

/** Creates a lagging member, and a machine that holds the cluster's committed state. */
function createFixture(): { stale: V3Member; committed: V3Machine; removed: string[] } {
  const committed = createMachine();
  committed.store.put(putRequest.decode(putRequest.encode({ key: 'a', value: '1' })));
  const lagging = createMachine();
  const removed: string[] = [];
  let index = 0;
  const backend: Partial<Backend> = {
    memberId: 'a1',
    clusterId: 'c1',
    raft: { term: 1 } as Backend['raft'],
    writeV3(command: V3Command) {
      index += 1;
      const data = encodeRequest(
        { session: 1, sequence: index, low: 1 },
        { kind: 'v3', ...command },
      );
      const entry = { index, term: 1, kind: 'command', data, change: undefined } as const;
      return Promise.resolve({ ok: true, answer: committed.apply(entry) });
    },
    readBarrierV3() {
      lagging.auth.restore(committed.auth.data());
      return Promise.resolve({ ok: true });
    },
    removeMember(id) {
      removed.push(id);
      return Promise.resolve({ ok: false, refusal: { kind: 'not-found' } });
    },
  };
  const stale = new V3Member(backend as Backend, lagging, new ManualClock());
  return { stale, committed, removed };
}

const ann: Caller = { ...anonymousCaller, metadata: { get: () => 't' } };
const activateAlarm = { action: alarmAction.activate, memberId: 1n, alarm: alarmKind.noSpace };
const compaction = compactionRequest.encode({ revision: 2 });

describe('a user who has lost the root role', () => {
  it.each([true, false])(
    'cannot change anything through a lagging member (which knows that auth is enabled: %s)',
    async (isEnabledLocally) => {
      const { stale, committed, removed } = createFixture();
      // In the other case, the member lags so far that it has not seen auth being enabled.
      if (isEnabledLocally) stale.machine.auth.enable();
      committed.auth.enable();
      committed.auth.revokeRole('ann', 'root');
      const message = isEnabledLocally ? 'permission denied' : 'user name is empty';

      const kv = kvCalls(stale);
      await expect(kv.compact({ revision: 2, physical: false }, compaction, ann)).rejects.toThrow(
        message,
      );
      const maintenance = maintenanceCalls(stale);
      const bytes = rpcs.alarm.request.encode(activateAlarm);
      await expect(maintenance.alarm(activateAlarm, bytes, ann)).rejects.toThrow(message);
      const cluster = clusterCalls(stale);
      await expect(cluster.memberRemove({ id: 5n }, bytes, ann)).rejects.toThrow(
        'permission denied',
      );

      expect([committed.store.compactRevision, committed.alarms.all, removed]).toEqual([
        -1,
        [],
        [],
      ]);
    },
  );
});

it('checks permissions when a queued range read starts, not when it arrives', async () => {
  const { stale } = createFixture();
  const { auth, store } = stale.machine;
  auth.enable();
  const put = (key: string): unknown => store.put(putRequest.decode(putRequest.encode({ key })));
  for (let i = 0; i < 6_000; i += 1) put(`k${i}`);
  const rangeBytes = rangeRequest.encode({ key: 'k', rangeEnd: 'l', serializable: true });
  const list = async () =>
    kvCalls(stale).range(rangeRequest.decode(rangeBytes), rangeBytes, { ...ann });

  const lists = Promise.allSettled(Array.from({ length: 2 }, list));
  auth.revokeRole('ann', 'root');
  put('k-secret');

  const outcomes = (await lists).map((result) =>
    result.status === 'fulfilled' ? result.value.count : (result.reason as Error).message,
  );
  expect(outcomes).toEqual([6_000, 'etcdserver: permission denied']);
});

it('lets members compact and raise alarms on their own, without credentials', async () => {
  const { stale, committed } = createFixture();
  committed.auth.enable();

  await stale.propose(commandType.compact, compaction);
  await stale.propose(commandType.alarm, rpcs.alarm.request.encode(activateAlarm));

  expect([committed.store.compactRevision, committed.alarms.all.length]).toEqual([2, 1]);
});
