// Tests the source code that is generated from recorded actions.
import { linksBetween } from '@corral/check';
import { expect, it } from 'vitest';
import type { UserAction } from '../../src/page/actions/user-action.js';
import type { StepContext, Step } from '../../src/page/actions/steps.js';
import { generateTestFile } from '../../src/page/recorder/test-file.js';
import { createStatus } from './support/status.js';

const n1Leads: StepContext = { leader: 'n1', state: 'healthy' };
const degraded: StepContext = { leader: 'n1', state: 'degraded' };
const createStep = (
  action: UserAction,
  before: StepContext,
  fault: number | null = null,
): Step => ({
  order: action,
  before,
  fault,
  at: 0,
});

it('generates a test that kills the current leader and waits for the failover', () => {
  const steps = [
    createStep({ kind: 'fault', spec: { kind: 'kill', node: 'n1' } }, n1Leads, 1),
    createStep({ kind: 'heal', target: { id: 1 } }, { leader: 'n2', state: 'degraded' }),
  ];
  const text = generateTestFile(createStatus({ central: 3 }), steps, {
    leader: 'n2',
    state: 'healthy',
  });

  expect(text).toMatchInlineSnapshot(`
    "// Replays the actions recorded in the dashboard of the cluster "demo" while a workload runs.
    //
    //     npx vitest run by-hand.test.ts
    import { expect, test } from 'corral/vitest';

    test('no acknowledged write is lost', { timeout: 90_000 }, async ({ cluster, seed }) => {
      const load = cluster.workload({ seed });
      await load.start();

      const leader = await cluster.waitFor.leader();
      const fault1 = await cluster.kill(leader.name);
      await cluster.waitFor.leader({ not: leader });
      await load.progress(20);

      await cluster.heal({ id: fault1?.id });
      await cluster.waitFor.healthy({ within: '30s' });
      await load.progress(20);

      await cluster.waitFor.converged({ within: '30s' });
      const history = await load.stop();
      expect(history).toHaveLostNoAcknowledgedWrite();
    });
    "
  `);
});

it('generates a test that refers to central nodes by role and to workers by name', () => {
  const steps = [
    createStep(
      { kind: 'fault', spec: { kind: 'cut', links: linksBetween(['n2'], ['n3']) } },
      n1Leads,
      1,
    ),
    createStep({ kind: 'act', node: 'w1', action: 'stop' }, degraded),
    createStep(
      { kind: 'isolate', node: 'n1', others: ['n2', 'n3', 'w1'], forMs: 5_000 },
      degraded,
      2,
    ),
  ];
  const status = createStatus({ central: 3, workers: 1 });
  const text = generateTestFile(status, steps, {
    leader: null,
    state: 'no-quorum',
  });

  expect(text).toMatchInlineSnapshot(`
    "// Replays the actions recorded in the dashboard of the cluster "demo" while a workload runs.
    //
    //     npx vitest run by-hand.test.ts
    import { expect, test } from 'corral/vitest';

    test.override('spec', { workers: 1 });

    test('no acknowledged write is lost', { timeout: 105_000 }, async ({ cluster, seed }) => {
      const load = cluster.workload({ seed });
      await load.start();

      const follower = await cluster.resolve('follower');
      const follower2 = await cluster.waitFor.until('another follower', ({ nodes }) =>
        nodes.find(({ name, raft }) => raft?.role === 'follower' && ![follower.name].includes(name)),
      );
      await cluster.partition(follower.name, follower2.name);
      await load.progress(20);

      await cluster.act('w1', 'stop');
      await load.progress(20);

      const leader = await cluster.waitFor.leader();
      await cluster.isolate(leader.name, { forMs: 5_000 });
      await cluster.waitFor.until('the loss of quorum', ({ state }) =>
        state === 'no-quorum' ? true : undefined,
      );

      await cluster.heal();
      await cluster.act('w1', 'start');
      await cluster.waitFor.converged({ within: '30s' });
      const history = await load.stop();
      expect(history).toHaveLostNoAcknowledgedWrite();
    });
    "
  `);
});

it('generates a test that preserves fault durations and skips healing unrecorded faults', () => {
  const steps = [
    createStep({ kind: 'fault', spec: { kind: 'no-leader' }, forMs: 5_000 }, n1Leads, 1),
    createStep({ kind: 'heal', target: { id: 9 } }, n1Leads),
  ];
  const text = generateTestFile(createStatus({ central: 3 }), steps, n1Leads);

  expect(text).toContain('\n  await cluster.loseLeader({ forMs: 5_000 });\n');
  expect(text).toContain(
    '\n  // Skipped: this step healed a fault that was not injected from the dashboard.\n',
  );
});
