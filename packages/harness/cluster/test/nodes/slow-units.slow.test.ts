// Tests units that take longer to stop than Docker's default timeout, such as a database that saves
// its data.
import { describe, expect, it } from 'vitest';
import { detectContainerSupport } from './docker/detect-containers.js';
import { startDockerRuntime } from '../support/docker-runtime.js';
import { singleMemberConfig } from '../support/plan.js';
import { startProcessRuntime } from '../support/process-runtime.js';
import type { NodeHandle } from '../../src/model/runtime/runtime.js';
import { withNodeImage } from '../../src/testing/containers.js';

const units = `  units:
    - name: slow.service
      command: start
      content: |
        [Service]
        ExecStart=/bin/sleep infinity
        ExecStop=/bin/sh -c 'sleep 11; echo all is saved'
    - name: stuck.service
      command: start
      content: |
        [Service]
        ExecStart=/bin/sh -c 'trap : TERM; while :; do sleep 1; done'
        TimeoutStopSec=1
`;
const spec = { central: 1, workers: 0, ignoreUnknown: false };
const cloudConfigs = { central: singleMemberConfig(units) };

async function stopAndRestart(node: NodeHandle): Promise<unknown> {
  await node.start();
  const stopResult = await node.stop();
  const { state } = await node.inspect();
  await node.start();
  const logLines = await node.lastLogLines(20, 'slow.service');
  return { stopResult, state, isSaved: logLines.includes('all is saved') };
}

const expectedResult = {
  stopResult: { killedUnits: ['stuck.service'], isKilled: false },
  state: 'stopped',
  isSaved: true,
};

describe('stopping a node with a slow unit and a stuck unit', () => {
  it.concurrent('waits for the slow unit and kills the stuck one (process node)', async () => {
    const { runtime, plan, close } = await startProcessRuntime('slow', { ...spec, cloudConfigs });
    await runtime.setPlan(plan);
    const node = runtime.create(plan.nodes[0]!);
    try {
      expect(await stopAndRestart(node)).toEqual(expectedResult);
    } finally {
      await node.kill();
      await close();
    }
  });

  it.concurrent(
    withNodeImage('waits for the slow unit and kills the stuck one (container node)'),
    async ({ skip }) => {
      const containers = await detectContainerSupport();
      if (containers === undefined) return skip('container nodes are not available');
      const name = `slow-${process.pid}`;
      await using fixture = await startDockerRuntime(containers.engine, {
        ...spec,
        name,
        cloudConfigs,
      });
      const node = fixture.runtime.create(fixture.plan.nodes[0]!);

      expect(await stopAndRestart(node)).toEqual(expectedResult);
    },
  );
});
