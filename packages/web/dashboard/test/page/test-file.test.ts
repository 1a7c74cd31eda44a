// Tests the source code that is generated from recorded actions.
import { linksBetween } from '@corral/check';
import type { Fault } from '@corral/check';
import type { ClusterEventData } from '@corral/cluster';
import { describe, expect, it } from 'vitest';
import type { RecordedAction, Step } from '../../src/page/actions/steps.js';
import { addExternalSteps } from '../../src/page/recorder/external-steps.js';
import { generateTestFile } from '../../src/page/recorder/test-file.js';
import { createStatus } from './support/status.js';

const status = createStatus({ central: 3 });
const kill = (node: string) => ({ kind: 'fault', spec: { kind: 'kill', node } }) as const;
const cut = (a: string, b: string, oneWay = false) =>
  ({ kind: 'fault', spec: { kind: 'cut', links: linksBetween([a], [b], { oneWay }) } }) as const;

/** Step N happens at second N, and its fault has the ID N. The default leader is n1. */
function createSteps(actions: readonly RecordedAction[], leaders: readonly string[] = []): Step[] {
  return actions.map((action, i) => ({
    order: action,
    before: { leader: leaders[i] ?? 'n1' },
    fault: action.kind === 'fault' || action.kind === 'isolate' ? i + 1 : null,
    at: (i + 1) * 1_000,
  }));
}

it('gives the leadership to the recorded leader before each fault, unless a cut may prevent that', () => {
  const steps = createSteps(
    [
      kill('n1'),
      { kind: 'heal', target: { id: 1 } },
      cut('n1', 'n2'),
      cut('n1', 'n3'),
      cut('n2', 'n3'),
    ],
    ['n1', 'n2', 'n2', 'n2', 'n2'],
  );

  expect(generateTestFile(status, steps)).toMatchInlineSnapshot(`
    "// Replays the actions recorded in the dashboard of the cluster "demo" while a workload runs.
    // Save it in a project that has installed Corral, or in the directory examples/ of a clone, and run:
    //
    //     npx vitest run by-hand.test.ts
    import { expect, test } from 'corral/vitest';

    test('no acknowledged write is lost', { timeout: 210_000 }, async ({ cluster, seed }) => {
      const load = cluster.workload({ seed });
      await load.start();

      await cluster.moveLeader('n1');
      const fault1 = await cluster.kill('n1');
      await load.progress(20, 30_000);

      await cluster.heal({ id: fault1?.id });
      await cluster.waitFor.healthy({ within: '30s' });
      await load.progress(20, 30_000);

      await cluster.moveLeader('n2');
      await cluster.partition('n1', 'n2');
      await load.progress(20, 30_000);

      await cluster.partition('n1', 'n3');
      await load.progress(20, 30_000);

      await cluster.moveLeader('n2');
      await cluster.partition('n2', 'n3');
      await cluster.waitFor.until('the loss of quorum', ({ leader }) =>
        leader === null ? true : undefined,
      );

      await cluster.heal();
      await cluster.waitFor.healthy({ within: '30s' });
      await load.progress(20, 30_000);

      await cluster.waitFor.converged({ within: '30s' });
      const history = await load.stop();
      expect(history).toHaveLostNoAcknowledgedWrite();
    });
    "
  `);
});

it('waits for the expiry of a fault, and ends the remaining faults and stops', () => {
  const steps = createSteps([
    { kind: 'act', node: 'w1', action: 'stop' },
    kill('n2'),
    { kind: 'isolate', node: 'n1', others: ['n2', 'n3', 'w1'], forMs: 5_000 },
    { kind: 'heal', target: { id: 9 } },
  ]);

  expect(generateTestFile(createStatus({ central: 3, workers: 1 }), steps)).toMatchInlineSnapshot(`
    "// Replays the actions recorded in the dashboard of the cluster "demo" while a workload runs.
    // Save it in a project that has installed Corral, or in the directory examples/ of a clone, and run:
    //
    //     npx vitest run by-hand.test.ts
    import { expect, test } from 'corral/vitest';

    test.override('spec', { workers: 1 });

    test('no acknowledged write is lost', { timeout: 185_000 }, async ({ cluster, seed }) => {
      const load = cluster.workload({ seed });
      await load.start();

      await cluster.moveLeader('n1');
      await cluster.act('w1', 'stop');
      await load.progress(20, 30_000);

      await cluster.moveLeader('n1');
      await cluster.kill('n2');
      await load.progress(20, 30_000);

      await cluster.moveLeader('n1');
      const fault3 = await cluster.isolate('n1', { forMs: 5_000 });
      await load.progress(20, 5_000).catch(() => undefined); // The faults may block writes.

      // Skipped: this step healed a fault that was not injected from the dashboard.

      await expect.poll(() => cluster.faults(), { timeout: 35_000 })
        .not.toContainEqual(expect.objectContaining({ id: fault3?.id }));
      await load.progress(20, 30_000);

      await cluster.heal();
      await load.progress(20, 30_000);

      await cluster.act('w1', 'start');
      await cluster.waitFor.healthy({ within: '30s' });
      await load.progress(20, 30_000);

      await cluster.waitFor.converged({ within: '30s' });
      const history = await load.stop();
      expect(history).toHaveLostNoAcknowledgedWrite();
    });
    "
  `);
});

const slow: Fault = { kind: 'slow', links: [{ from: 'n1', to: 'n2' }], delayMs: 9, jitterMs: 0 };
const isolate = { kind: 'isolate', node: 'n1', others: ['n2', 'n3'] } as const;

it.each<readonly [string, readonly RecordedAction[], string]>([
  ['a delay', [{ kind: 'fault', spec: slow }], 'may block writes'],
  ['a one-way cut', [cut('n1', 'n2', true)], 'may block writes'],
  ['a kill and a cut', [kill('n1'), cut('n2', 'n3')], 'the loss of quorum'],
  ['no-leader', [{ kind: 'fault', spec: { kind: 'no-leader' } }], 'the loss of quorum'],
  [
    'the start of a killed node',
    [kill('n1'), { kind: 'act', node: 'n1', action: 'start' }],
    'healthy',
  ],
  [
    'a partly healed partition',
    [isolate, cut('n2', 'n3'), { kind: 'heal', target: { node: 'n2' } }],
    'progress(20, 30_000)',
  ],
])('waits for what must follow from %s', (_, actions, wait) => {
  expect(
    generateTestFile(status, createSteps(actions))
      .split('\n\n')
      .at(actions.length + 1),
  ).toContain(wait);
});

it('renumbers the nodes of a cluster that has lost one', () => {
  const nodes = createStatus({ central: 4 }).nodes.slice(1);
  const text = generateTestFile({ ...status, nodes }, createSteps([kill('n1'), kill('n4')]));

  expect(text.match(/Skipped.*|kill\(.*/g)).toEqual([
    'Skipped: a node of this step has left the cluster.',
    "kill('n3');",
  ]);
});

it('replays the changes to keys, and checks the values that must remain', () => {
  const changes = [
    { kind: 'create-directory', path: '/jobs', ttl: 60 },
    { kind: 'create', path: '/jobs/1', value: 'expires' },
    { kind: 'create', path: '/app/old', value: 'deleted' },
    { kind: 'delete-directory', path: '/app' },
    { kind: 'edit', path: '/apple', value: 'a\n"b"', index: 7 },
  ] as const;
  const steps = createSteps(changes.map((change) => ({ kind: 'write', change })));

  expect(generateTestFile(status, steps).match(/\.keys\..*/g)).toMatchInlineSnapshot(`
    [
      ".keys.set("/jobs", undefined, { dir: true, ttl: 60 });",
      ".keys.set("/jobs/1", "expires");",
      ".keys.set("/app/old", "deleted");",
      ".keys.delete("/app", { recursive: true }).catch((error) => expect(error.reason).toBe('Key not found'));",
      ".keys.set("/apple", "a\\n\\"b\\"");",
      ".keys.get("/apple", { quorum: true })).node.value).toBe("a\\n\\"b\\"");",
    ]
  `);
});

it('deletes a key that had expired before a later change, unless it had got a new TTL', () => {
  const changes = [
    { kind: 'create', path: '/a', value: '', ttl: 2 },
    { kind: 'create', path: '/b', value: '', ttl: 2 },
    { kind: 'edit', path: '/b', value: '', ttl: 60, index: 1 },
    { kind: 'create', path: '/a/1', value: '' },
    { kind: 'create', path: '/a/2', value: '' },
  ] as const;
  const steps = createSteps(changes.map((change) => ({ kind: 'write', change })));

  const calls = generateTestFile(status, steps).matchAll(/\.keys\.(set|delete)\("(.*?)"/g);

  expect(Array.from(calls, ([, verb, path]) => `${verb} ${path}`).join(', ')).toBe(
    'set /a, set /b, delete /a, set /b, set /a/1, set /a/2',
  );
});

it('does not delete a key whose TTL was removed before it expired', () => {
  const changes = [
    { kind: 'create', path: '/a', value: '', ttl: 2 },
    { kind: 'edit', path: '/a', value: '', index: 1 },
    { kind: 'create', path: '/b', value: '' },
  ] as const;
  const steps = createSteps(changes.map((change) => ({ kind: 'write', change })));

  expect(generateTestFile(status, steps)).not.toContain('.keys.delete(');
});

describe('addExternalSteps', () => {
  const healed = (fault: number) => ({ kind: 'healed', fault, spec: kill('n1').spec }) as const;
  const addEvents = (
    actions: readonly RecordedAction[],
    ...events: readonly (readonly [number, ClusterEventData])[]
  ) =>
    addExternalSteps(
      createSteps(actions),
      events.map(([at, data], id) => ({ ...data, at, id })),
    );

  it('adds healings, which the test runs concurrently until there is a quorum', () => {
    const steps = addEvents(
      [kill('n1'), kill('n2'), kill('n3')],
      [3_500, healed(1)],
      [3_501, healed(2)],
    );

    expect(generateTestFile(status, steps)).toContain(
      'await Promise.all([cluster.heal({ id: fault1?.id }), cluster.heal({ id: fault2?.id })]);',
    );
  });

  it('adds the healing of one node, if the fault stays on the other links', () => {
    const cutOff = (nodes: readonly string[]): Fault => ({
      kind: 'cut',
      links: linksBetween(['n1'], nodes),
    });
    const isolate = { kind: 'fault', spec: cutOff(['n2', 'n3']) } as const;
    const event = { kind: 'healed', fault: 1, spec: cutOff(['n2']), isPartial: true } as const;
    const heal = { kind: 'heal', target: { node: 'n2' } } as const;

    expect(addEvents([isolate], [1_500, event]).map(({ order }) => order)).toEqual([isolate, heal]);
    expect(addEvents([isolate, heal], [2_500, event])).toEqual(createSteps([isolate, heal]));
  });

  it('adds the start of a node that was stopped in the page', () => {
    const stop = { kind: 'act', node: 'n1', action: 'stop' } as const;
    const steps = addEvents(
      [stop, kill('n2')],
      [1_500, { ...stop, kind: 'order', action: 'start' }],
    );

    expect(steps.map(({ order }) => order)).toEqual([
      stop,
      { ...stop, action: 'start' },
      kill('n2'),
    ]);
  });

  it.each<readonly [string, readonly RecordedAction[]]>([
    ['was healed in the page', [kill('n1'), { kind: 'heal', target: {} }]],
    ['was replaced', [{ kind: 'fault', spec: { kind: 'pause', node: 'n1' } }, kill('n1')]],
    ['has expired', [{ ...kill('n1'), forMs: 1_000 }]],
  ])('adds nothing for a fault that %s', (_, actions) => {
    expect(addEvents(actions, [2_000, healed(1)])).toEqual(createSteps(actions));
  });
});
