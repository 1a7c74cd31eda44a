// Permissions are checked against current state, so a lagging member does not admit a user who has
// lost them.
import { compactionRequest, putRequest, rangeRequest, rpcs } from '@corral/etcd3';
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
import type { Backend } from '../../../src/member/backend.js';
import { encodeRequest } from '../../../src/disk/request-codec.js';
import type { V3Command } from '../../../src/disk/request-codec.js';
import { anyone } from '../../support/anyone.js';

function makeMachine(): V3Machine {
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
function pair(): { stale: V3Member; agreed: V3Machine; removed: string[] } {
  const agreed = makeMachine();
  agreed.store.put(putRequest.decode(putRequest.encode({ key: 'a', value: '1' })));
  const behind = makeMachine();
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
      return Promise.resolve({ ok: true, answer: agreed.apply(entry) });
    },
    readBarrierV3() {
      behind.auth.restore(agreed.auth.data());
      return Promise.resolve({ ok: true });
    },
    removeMember(id) {
      removed.push(id);
      return Promise.resolve({ ok: false, refusal: { kind: 'not-found' } });
    },
  };
  const stale = new V3Member(backend as Backend, behind, new ManualClock());
  return { stale, agreed, removed };
}

const ann: Caller = { ...anyone, metadata: { get: () => 't' } };
const raise = { action: alarmAction.activate, memberId: 1n, alarm: alarmKind.noSpace };
const compaction = compactionRequest.encode({ revision: 2 });

describe('a user who has lost the root role', () => {
  it.each([true, false])(
    'cannot change anything through a lagging member (auth enabled there: %s)',
    async (on) => {
      const { stale, agreed, removed } = pair();
      // The member may not even know yet that auth is enabled.
      if (on) stale.machine.auth.enable();
      agreed.auth.enable();
      agreed.auth.revokeRole('ann', 'root');
      const why = on ? 'permission denied' : 'user name is empty';

      const keys = kvCalls(stale);
      await expect(keys.compact({ revision: 2, physical: false }, compaction, ann)).rejects.toThrow(
        why,
      );
      const maintenance = maintenanceCalls(stale);
      const bytes = rpcs.alarm.request.encode(raise);
      await expect(maintenance.alarm(raise, bytes, ann)).rejects.toThrow(why);
      const members = clusterCalls(stale);
      await expect(members.memberRemove({ id: 5n }, bytes, ann)).rejects.toThrow(
        'permission denied',
      );

      expect([agreed.store.compactRevision, agreed.alarms.all, removed]).toEqual([-1, [], []]);
    },
  );
});

it("checks a queued range's permissions when it starts to run", async () => {
  const { stale } = pair();
  const { auth, store } = stale.machine;
  auth.enable();
  const put = (key: string): unknown => store.put(putRequest.decode(putRequest.encode({ key })));
  for (let i = 0; i < 6_000; i += 1) put(`k${i}`);
  const all = rangeRequest.encode({ key: 'k', rangeEnd: 'l', serializable: true });
  const list = async () => kvCalls(stale).range(rangeRequest.decode(all), all, { ...ann });

  const lists = Promise.allSettled(Array.from({ length: 2 }, list));
  auth.revokeRole('ann', 'root');
  put('k-secret');

  const told = (await lists).map((one) =>
    one.status === 'fulfilled' ? one.value.count : (one.reason as Error).message,
  );
  expect(told).toEqual([6_000, 'etcdserver: permission denied']);
});

it('lets members compact and raise alarms on their own, without credentials', async () => {
  const { stale, agreed } = pair();
  agreed.auth.enable();

  await stale.propose(commandType.compact, compaction);
  await stale.propose(commandType.alarm, rpcs.alarm.request.encode(raise));

  expect([agreed.store.compactRevision, agreed.alarms.all.length]).toEqual([2, 1]);
});
