// Tests which nodes the repair of stale mounts reboots.
import { expect, it } from 'vitest';
import { planMountRepairs, repairMounts } from '../../src/client/stale-mounts.js';
import { stoppedStatus } from '../../src/model/status/status.js';
import { testPlan } from '../support/plan.js';

it('reboots each node once and the leader last, and spares a node with a fault', async () => {
  const plan = testPlan({
    central: 3,
    workers: 1,
    mount: ['a', 'b'].map((name) => `${import.meta.dirname}:/opt/${name}`),
  });
  const problems = plan.mount!.map((mount) => ({ service: '', cause: '', mount }));
  const nodes = stoppedStatus(plan).nodes.map((node) => ({
    ...node,
    state: 'running' as const,
    problems,
    faults: node.name === 'n3' ? ['disk'] : [],
  }));
  const status = () => Promise.resolve({ ...stoppedStatus(plan), nodes, leader: 'n1' });
  const events: string[] = [];
  const act = (node: string) => Promise.resolve(events.push(node));
  const cluster = { plan, status, settle: status, act };

  const names = (await planMountRepairs(cluster, (text) => events.push(text))).map(
    ({ node }) => node,
  );
  await repairMounts(cluster, names, {
    onProgress(progress) {
      if (progress.kind === 'warning') events.push(progress.text);
    },
  });

  expect(events).toEqual([expect.stringContaining('n3 keeps its stale mounts'), 'w1', 'n2', 'n1']);
});
