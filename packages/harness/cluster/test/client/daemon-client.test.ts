// Tests calls to a daemon that starts or exits at the same time.
import { mkdirSync } from 'node:fs';
import { ClusterError } from '@corral/kit';
import { expect, it, vi } from 'vitest';
import { DaemonClient } from '../../src/client/daemon-client.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import { createFaultFixture } from '../support/fault-fixture.js';
import { createTempDir } from '../support/temp-dir.js';

/** `listening` says whether a daemon accepts each successive connection. Its last value then stays. */
async function createClient(listening: boolean[]) {
  const { plan } = await createFaultFixture();
  const state = new ClusterState(createTempDir(), plan.name);
  mkdirSync(state.dir, { recursive: true });
  state.writePlan(plan);
  const client = new DaemonClient(state);
  const connect = () => (listening.length > 1 ? listening.shift() : listening[0]) === true;
  vi.spyOn(client, 'isListening').mockImplementation(() => Promise.resolve(connect()));
  vi.spyOn(client, 'call').mockImplementation(() =>
    connect() ? Promise.resolve([]) : Promise.reject(new ClusterError('E_KEEPER_GONE', 'gone')),
  );
  return client;
}

it('does not wait for the exit of a daemon that starts just after the first connection', async () => {
  const client = await createClient([false, true]);
  vi.spyOn(client, 'waitForExit').mockRejectedValue(new Error('the new daemon keeps running'));

  await expect(client.callIfRunning('faults', {})).resolves.toBeUndefined();
});

it('returns undefined if the daemon exits during the call', async () => {
  const client = await createClient([true, false]);

  await expect(client.callIfRunning('faults', {})).resolves.toBeUndefined();
});

it('calls the daemon that replaces the one that has exited', async () => {
  const client = await createClient([true, false, false, true]);

  await expect(client.callIfRunning('faults', {})).resolves.toEqual([]);
});
