// Tests how `corral fleetctl` explains that no node runs fleet.
import type { Cluster, ClusterStatus } from '@corral/cluster';
import { expect, it } from 'vitest';
import { requireFleet } from '../../src/commands/fleetctl.js';

const note = 'user.max_user_namespaces is 0';
const unit = { name: 'fleet.service', state: 'inactive', reason: 'not started' };

it.each([
  { units: [], notes: [note], cause: `: ${note}` },
  { units: [unit], notes: [note], cause: `. On n1, fleet.service is inactive: ${note}` },
  { units: [unit], notes: [], cause: '. On n1, fleet.service is inactive: not started' },
])('names the cause that its remedy refers to ($cause)', async ({ units, notes, cause }) => {
  const status = { name: 'demo', notes, nodes: [{ name: 'n1', state: 'running', units }] };
  const cluster = {
    fleet: () => ({ status: () => Promise.resolve({ nodes: [] }) }),
    status: () => Promise.resolve(status),
  };

  await expect(
    requireFleet(cluster as unknown as Cluster, status as unknown as ClusterStatus),
  ).rejects.toThrow(`no node of "demo" runs fleet${cause}`);
});
