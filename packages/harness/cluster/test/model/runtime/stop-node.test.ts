import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { stopWithProgress } from '../../../src/model/runtime/stop-node.js';
import { cleanStop } from '../../../src/model/runtime/runtime.js';
import type { NodeStopResult } from '../../../src/model/runtime/runtime.js';
import { MemoryNode } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';

/** Stops a node that takes 20 s to shut down, and returns the progress messages. */
async function stopSlowNode(
  stopResult: NodeStopResult,
  stoppingUnitsAt: (seconds: number) => readonly string[],
  stoppingCount = 1,
): Promise<readonly string[]> {
  const clock = new ManualClock();
  const node = new MemoryNode(testPlan({ central: 1 }).nodes[0]!);
  const startTime = clock.now();
  node.listStoppingUnits = () => Promise.resolve(stoppingUnitsAt((clock.now() - startTime) / 1000));
  const messages: string[] = [];
  const stopped = stopWithProgress(node, () => clock.sleep(20_000).then(() => stopResult), {
    clock,
    warn: (text) => messages.push(text),
    countStopping: () => stoppingCount,
  });
  for (let i = 0; i < 20; i += 1) await clock.advance(1_000);
  await stopped;
  return messages;
}

it('reports the units that a stopping node is waiting for, each time that list changes', async () => {
  const messages = await stopSlowNode(cleanStop, (seconds) =>
    seconds < 10 ? ['db.service', 'web.service'] : seconds < 15 ? ['db.service'] : [],
  );

  expect(messages).toEqual([
    'n1 is waiting for db.service web.service to stop',
    'n1 is waiting for db.service to stop',
    'n1 is waiting for its remaining processes to stop',
  ]);
});

it('asks later if many nodes stop at once, because they wait for the same cores', async () => {
  const messages = await stopSlowNode(cleanStop, (seconds) => [`after-${seconds}s.service`], 24);

  expect(messages).toEqual(['n1 is waiting for after-12s.service to stop']);
});

it('warns when a unit or the node itself had to be killed during a stop', async () => {
  const messages = await stopSlowNode({ killedUnits: ['db.service'], isKilled: true }, () => []);

  expect(messages.slice(1)).toEqual([
    'db.service on n1 did not stop within its timeout (TimeoutStopSec=) and was killed: data that it had not yet written is lost',
    'n1 was killed before it had fully stopped: data that it had not yet written is lost',
  ]);
});
