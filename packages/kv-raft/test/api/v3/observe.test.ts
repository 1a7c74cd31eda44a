// Observing an election on a member that lags behind the others.
import type { LeaderResponse, Sparse } from '@corral/v3-protocol';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { ObserveStream } from '../../../src/api/v3/locks/observe-call.js';
import type { LockQueueDependencies } from '../../../src/api/v3/locks/queue.js';
import { V3Machine } from '../../../src/api/v3/machine/v3-machine.js';
import { V3Member } from '../../../src/api/v3/calls/v3-member.js';
import { WatchRegistry } from '../../../src/api/v3/calls/watches.js';
import { anonymousCaller } from '../../support/api/anonymous-caller.js';
import { takeSnapshot } from '../../support/applier-helpers.js';
import { idleBackend } from '../../support/api/fake-backend.js';
import { runEventLoop } from '../../support/test-cluster.js';

it('keeps reporting leaders after installing a snapshot with a compacted history', async () => {
  const clock = new ManualClock();
  const newMachine = () => new V3Machine({ clock, defer: (run) => void setImmediate(run) });
  const [machine, leaderMachine] = [newMachine(), newMachine()];
  const setLeaderValue = ({ store }: V3Machine, value: string): void => {
    const defaults = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
    store.put({ key: 'e/1', value, ...defaults });
  };
  const readBarrierV3 = () => Promise.resolve({ ok: true } as const);
  const member = new V3Member({ ...idleBackend, readBarrierV3 }, machine, clock);
  const watches = new WatchRegistry(member, clock, 3_000);
  onTestFinished(() => watches.close());
  const observed: (string | undefined)[] = [];
  const client = {
    send: ({ kv }: Sparse<LeaderResponse>) => observed.push(kv?.value) > 0,
    end: () => undefined,
    fail: (error: unknown) => expect.fail(String(error)),
  };
  const dependencies = { member, watches } as LockQueueDependencies;
  const stream = new ObserveStream(dependencies, client, anonymousCaller);
  onTestFinished(() => stream.onClose());
  setLeaderValue(machine, 'one');
  stream.receive({ name: 'e' });
  await runEventLoop(1);

  for (const value of ['one', 'two', 'three']) setLeaderValue(leaderMachine, value);
  leaderMachine.store.compact(leaderMachine.store.revision);
  machine.restore(takeSnapshot(leaderMachine));
  setLeaderValue(machine, 'four');

  expect(observed).toEqual(['one', 'three', 'four']);
});
