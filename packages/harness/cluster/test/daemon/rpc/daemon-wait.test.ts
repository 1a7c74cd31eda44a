import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { createDaemonWait } from '../../../src/daemon/rpc/daemon-wait.js';
import { Liveness } from '../../../src/daemon/rpc/liveness.js';
import { ClusterState } from '../../../src/model/state/cluster-state.js';
import { createTempDir } from '../../support/temp-dir.js';

/** Returns the distinct states of a five-minute wait for a daemon that takes `probeMs` for each probe. */
async function listStalls(probeMs: number): Promise<readonly string[]> {
  const clock = new ManualClock();
  const liveness = new Liveness(clock, () => clock.sleep(probeMs));
  const state = new ClusterState(createTempDir(), 'demo');
  const wait = createDaemonWait(state, { goal: 'to exit' }, liveness);
  const stalls = new Set<string>();
  while (clock.now() < 300_000) {
    const stall = wait.findStall(clock.now());
    if (stall !== undefined) stalls.add(`${stall.failsWhen}: ${stall.subject}`);
    await clock.advance(1_000);
  }
  return [...stalls];
}

const slow = 'the cluster daemon of "demo" to exit';
const silent = 'the cluster daemon of "demo", which does not respond';

it('reports a long call to a responsive daemon, and lets it go on', async () => {
  expect(await listStalls(2_000)).toEqual([`overdue: ${slow}`]);
});

it('keeps waiting for a daemon that responds only once a minute', async () => {
  expect(await listStalls(60_000)).toEqual([`ending: ${silent}`, `overdue: ${slow}`]);
});

it('fails if the daemon never responds', async () => {
  expect(await listStalls(Infinity)).toEqual([`ending: ${silent}`, `now: ${silent}`]);
});
