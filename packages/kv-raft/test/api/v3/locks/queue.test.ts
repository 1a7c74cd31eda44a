// Clients that cancel while requesting a lock.
import { seededPrng } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import type { Caller } from '../../../../src/api/v3/calls/callers.js';
import { kvCalls } from '../../../../src/api/v3/calls/kv-calls.js';
import { leaseCalls } from '../../../../src/api/v3/calls/lease-calls.js';
import { lockCalls } from '../../../../src/api/v3/locks/queue-calls.js';
import { LockQueue } from '../../../../src/api/v3/locks/queue.js';
import { V3Machine } from '../../../../src/api/v3/machine/v3-machine.js';
import { V3Member } from '../../../../src/api/v3/calls/v3-member.js';
import { WatchRegistry } from '../../../../src/api/v3/calls/watches.js';
import { anonymousCaller } from '../../../support/api/anonymous-caller.js';
import { startCluster } from '../../../support/test-cluster.js';

async function startLockService() {
  const machines: V3Machine[] = [];
  const testCluster = startCluster(['a1'], {
    makeV3: (_id, clock) => {
      const machine = new V3Machine({ clock, defer: (run) => void setImmediate(run) });
      machines.push(machine);
      return machine;
    },
  });
  const { server } = await testCluster.leader();
  const { store } = machines[0]!;
  const member = new V3Member(server.backend, machines[0]!, testCluster.clock);
  const watches = new WatchRegistry(member, testCluster.clock, 3_000);
  onTestFinished(() => watches.close());
  const leases = leaseCalls(member, { prng: seededPrng(1), ttlMin: 2 });
  const dependencies = { member, kv: kvCalls(member), leases, watches };
  const calls = lockCalls(dependencies, new LockQueue(dependencies));
  /** Requests the lock, and resolves to the response or the error. */
  const requestLock = (lease: bigint, caller: Caller) => {
    const pending = calls.lock({ name: 'l', lease }, Buffer.alloc(0), caller);
    return testCluster.waitFor(pending.catch((error: unknown) => error));
  };
  return { store, requestLock };
}

it('leaves no lock behind if the client cancels before its key is written', async () => {
  const { store, requestLock } = await startLockService();
  const caller = { ...anonymousCaller };

  const pending = requestLock(0n, caller);
  caller.onCancel?.();

  expect(await pending).toMatchObject({ code: 1, message: 'etcdserver: request canceled' });
  expect(store.revision).toBe(3);
  expect(store.leases()[0]?.keys.size).toBe(0);
});

it('keeps the lock held when its holder cancels a second request for it', async () => {
  const { store, requestLock } = await startLockService();
  await requestLock(0n, { ...anonymousCaller });
  const [lease] = store.leases();
  const caller = { ...anonymousCaller };

  const secondRequest = requestLock(lease!.id, caller);
  caller.onCancel?.();
  await secondRequest;

  expect([...lease!.keys]).toEqual([`l/${lease!.id.toString(16)}`]);
});
