// Tests the fleet client while the store responds with errors.
import { expect, it } from 'vitest';
import { Fleet } from '../../../src/client/fleet/fleet.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import { testPlan } from '../../support/plan.js';
import { serve } from '../../support/serve.js';

const plan = testPlan({ name: 'a' });

async function createFailingFleet(): Promise<{
  readonly fleet: Fleet;
  readonly requestCount: () => number;
}> {
  let count = 0;
  const { url } = await serve((_request, response) => {
    count += 1;
    response.writeHead(400).end('not now');
  });
  const { nodes, ...status } = stoppedStatus(plan);
  const clientUrls = [url];
  const runningNodes = nodes.map((node) => ({ ...node, state: 'running' as const, clientUrls }));
  const host = { plan, status: () => Promise.resolve({ ...status, nodes: runningNodes }) };
  return { fleet: new Fleet(host), requestCount: () => count };
}

it("keeps polling for a unit's state until the timeout, despite store errors", async () => {
  const { fleet, requestCount } = await createFailingFleet();

  const wait = fleet.waitFor('web', 'running', { within: '1s' });

  await expect(wait).rejects.toMatchObject({ code: 'E_TIMEOUT' });
  await expect(wait).rejects.toThrow(
    /now: the store is not responding: .+ responded with status 400: not now/,
  );
  expect(requestCount()).toBeGreaterThan(4);
});

it('reports a store error as a ClusterError', async () => {
  const { fleet } = await createFailingFleet();

  await expect(fleet.start('web', '[Service]\nExecStart=/bin/a\n')).rejects.toMatchObject({
    name: 'ClusterError',
    code: 'E_FAILED',
  });
});
