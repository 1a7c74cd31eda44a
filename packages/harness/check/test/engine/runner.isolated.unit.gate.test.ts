// Tests the order of a round's steps, and which rounds count, on a target with scripted observations.
import { systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { readSchedule } from '../../src/engine/parse-schedule.js';
import { describeLastRound, planReplay, runRounds } from '../../src/engine/runner.js';
import type { RoundPlan, RunnerOptions } from '../../src/engine/runner.js';
import type { Round } from '../../src/engine/schedule.js';
import {
  crashAfterCatchUp,
  crashDuringWrites,
  isolatePrimary,
} from '../../src/engine/situations.js';
import type { Target } from '../../src/engine/target.js';
import type { FaultRecord } from '../../src/faults.js';
import { describeGaps } from '../../src/report/facts.js';
import { installFakeClock } from '../support/fake-clock.js';
import {
  createBusyClient,
  createWrite,
  findNoProcess,
  layout,
  toRound,
} from '../support/fake-service.js';
import { createFakeTarget } from '../support/fake-target.js';

const isolation = isolatePrimary('partition', 1_000);
const deny = () => Promise.resolve(false);

async function run(target: Target, plan: RoundPlan, options: Partial<RunnerOptions> = {}) {
  const result = await installFakeClock().settle(
    runRounds(target, plan, { seed: 1, timeMs: 0, ...options }),
  );
  return { ...result, notCovered: describeGaps(result.gaps) };
}

it('starts a round only when the target is ready, if writes have stalled', async () => {
  const target = createFakeTarget({ clients: [], waitUntilReady: () => systemClock.sleep(7_000) });

  await run(target, { first: [toRound('kill primary')] });

  expect(target.events[0]).toBe('8000 kill w2');
});

it('replays all faults of a round whose first fault came after the writes had stalled', async () => {
  const history = {
    marks: [{ at: Infinity, kind: 'fault', text: '' } as const],
    get operations() {
      return [createWrite('w2')];
    },
  };
  const faults = [
    { kind: 'kill', nodes: ['w1'], atMs: 0, when: 'writing' },
    { kind: 'pause', nodes: ['w3'], atMs: 1 },
  ] as const;

  const result = await run(createFakeTarget({ clients: [{ history }] }), {
    first: [{ restMs: 0, holdMs: 1, faults }],
    isReplay: true,
  });

  expect(result.faults).toEqual({ kill: 2, pause: 2 });
});

it('injects the parts of a fault at once, and heals a slow part when another fails', async () => {
  const events: string[] = [];
  const target = createFakeTarget(
    {},
    {
      async inject(spec) {
        const node = 'node' in spec ? spec.node : '';
        events.push(`${systemClock.now()} inject ${node}`);
        await systemClock.sleep(node === 'w1' ? 100 : 500);
        if (node === 'w1') throw new Error('no answer');
        return { id: 7, spec } as FaultRecord;
      },
      heal: (faults) => Promise.resolve(events.push(`heal ${faults.map(({ id }) => id).join()}`)),
    },
  );
  const nodesByUnit = { 'a.service': ['w1'], 'b.service': ['w2'] };
  const faults = [{ kind: 'kill-unit', nodes: ['w1', 'w2'], atMs: 0 }] as const;

  const { runError } = await run(
    { ...target, layout: { ...layout, nodesByUnit } },
    { first: [{ restMs: 0, holdMs: 1_000, faults }] },
  );

  expect(events).toEqual(['0 inject w1', '0 inject w2', 'heal 7']);
  expect(runError?.message).toBe('cannot inject kill-unit w1,w2: no answer');
});

it('kills the units of one node in turns', async () => {
  const times: number[] = [];
  const target = createFakeTarget(
    {},
    {
      inject() {
        times.push(systemClock.now());
        return systemClock.sleep(100).then(() => undefined);
      },
    },
  );
  const nodesByUnit = { 'a.service': ['w1'], 'b.service': ['w1', 'w2'] };
  const faults = [{ kind: 'kill-unit', nodes: ['w1', 'w2'], atMs: 0 }] as const;

  await run(
    { ...target, layout: { ...layout, nodesByUnit } },
    { first: [{ restMs: 0, holdMs: 1_000, faults }] },
  );

  expect(times).toEqual([0, 100]);
});

it('says what a round is waiting for', async () => {
  const reasons: unknown[] = [];

  await run(
    createFakeTarget(),
    { first: [isolation] },
    {
      onProgress: (step) => void reasons.push(...('progress' in step ? [step.progress] : [])),
    },
  );

  expect(reasons).toEqual([
    'looking for the primary',
    'injecting partition w2 -x- the others',
    'waiting for another node to take over from w2',
    'holding partition w2 -x- the others',
    'waiting for the faults to heal',
    'waiting for the recovery',
    'verifying the history',
  ]);
});

it('lets the nodes take turns without a primary, says so, and saves their names', async () => {
  const target = createFakeTarget({ findPrimaries: () => Promise.resolve([]) });

  const { schedule, notCovered } = await run(target, { first: [isolation, isolation, isolation] });

  expect(schedule.rounds.flatMap(({ faults }) => faults[0]?.nodes ?? []).toSorted()).toEqual(
    layout.targets,
  );
  expect(notCovered).toEqual([
    'faults aimed at the primary (no primary was known, so the nodes took turns)',
  ]);
});

it('saves a valid schedule if the deadline cuts off the second fault of a round', async () => {
  const { schedule } = await run(
    createFakeTarget(),
    { first: [], later: [toRound('kill w1', 'pause w2')] },
    { timeMs: 1_500 },
  );

  expect(readSchedule(schedule).rounds).toEqual([{ ...toRound('kill w1'), holdMs: 500 }]);
});

it.for([
  ['outside-disk', 'db.service', 'missed'],
  ['outside-disk', 'container sidecar', 'limit'],
  ['outside-disk', 'backup.service', 'limit'],
  ['unknown-container', 'container x', 'limit'],
] as const)('reports a fault whose reach lacks (%s) %s as %s', async ([cause, unit, kind]) => {
  const miss = { node: 'w1', cause, units: [unit], message: 'misses it', remedy: 'add a disk' };
  const target = createFakeTarget(
    {},
    {
      inject(_, { onReach }) {
        onReach({ reached: [], missed: [miss] });
        return Promise.resolve(undefined);
      },
    },
  );

  const { gaps } = await run(target, { first: [toRound('power-loss w1')] });

  expect(gaps).toEqual([
    { kind, subject: 'part of a power-loss', reason: 'misses it', remedy: 'add a disk' },
  ]);
});

describe('a fault that finds nothing to hit', () => {
  const crash = toRound('kill-unit w1');

  it.for([
    [1, ['kill-unit w1'], 2, []],
    [Infinity, ['kill-unit w1'], 2, ['missed']],
    [Infinity, ['kill-unit'], 2, ['missed']],
    [Infinity, [], 1, ['limit']],
  ] as const)(
    '%d times, in a plan that expects %j, is tried %i times and leaves the gaps %j',
    async ([missCount, expected, attemptCount, kinds]) => {
      let attempts = 0;
      const inject = () =>
        (attempts += 1) > missCount ? Promise.resolve(undefined) : findNoProcess();

      const { gaps } = await run(createFakeTarget({}, { inject }), { first: [crash], expected });

      expect([attempts, gaps.map(({ kind }) => kind)]).toEqual([attemptCount, kinds]);
    },
  );
});

it('holds a fault in full although the writes had stalled before it', async () => {
  let lastWrite: ReturnType<typeof createWrite> | undefined;
  const history = {
    marks: [],
    get operations() {
      return [lastWrite ?? createWrite('w2')];
    },
  };
  const inject = () => {
    lastWrite = { ...createWrite('w2'), invokedAt: -5_000, returnedAt: -5_000 };
    return Promise.resolve(undefined);
  };
  const heal = () => Promise.resolve((lastWrite = undefined));
  const faults = [{ kind: 'pause', nodes: ['w1'], atMs: 0, when: 'writing' }] as const;

  const { injected } = await run(createFakeTarget({ clients: [{ history }] }, { inject, heal }), {
    first: [{ ...toRound(), faults }],
  });

  expect(injected.map(({ holdMs }) => holdMs)).toEqual([5_000, 5_000]);
});

it('does not count a round that the deadline has shortened', async () => {
  const plan = { first: [], later: [toRound('pause w1')], expected: ['pause w1'] };

  const { gaps } = await run(createFakeTarget(), plan, { timeMs: 2_000 });

  expect(gaps).toMatchObject([{ kind: 'out-of-time', subject: 'pause w1' }]);
});

it('does not count a slow link as a cut, nor as something that a time limit has left out', async () => {
  const plan = { first: [toRound('slow w1')], expected: ['partition w1 -x- the others'] };

  expect((await run(createFakeTarget(), plan)).gaps).toMatchObject([{ kind: 'missed' }]);
});

describe('a round that finds an anomaly', () => {
  const hasAnomaly = () => Promise.resolve(true);

  it('is not named after a situation that did not arise', async () => {
    const result = await run(createFakeTarget({ hasAnomaly }, { isReplaced: deny }), {
      first: [isolation],
    });

    expect(describeLastRound(result)).toBe('round 1: partition w2 -x- the others for 45 s');
  });

  it('does not list its step as not covered', async () => {
    const steps = { compaction: () => Promise.resolve({ text: 'ran', missed: 'too slow' }) };

    const { notCovered } = await run(createFakeTarget({ hasAnomaly, steps }), {
      first: [{ ...toRound(), step: 'compaction' }],
      expected: ['compaction'],
    });

    expect(notCovered).toEqual([]);
  });
});

describe('healing in order', () => {
  const round: Round = {
    restMs: 0,
    holdMs: 2_000,
    faults: [
      { kind: 'kill', nodes: ['w1'], atMs: 0, healAtMs: 1_000 },
      { kind: 'kill', nodes: ['w2'], atMs: 0 },
    ],
  };

  it('keeps the other nodes down until the first one is up', async () => {
    const target = createFakeTarget({}, { isUp: () => systemClock.sleep(4_000).then(() => true) });

    await run(target, { first: [round] });

    expect(target.events).toEqual(['0 kill w1', '0 kill w2', '1000 heal 1', '6000 heal 2']);
  });

  it('continues if the first node cannot get ready alone', async () => {
    let onOtherHealed = (): void => undefined;
    const otherHealed = new Promise<void>((resolve) => (onOtherHealed = resolve));
    const target = createFakeTarget(
      {},
      {
        isUp: deny,
        heal: async ([fault]) => (fault?.id === 1 ? await otherHealed : onOtherHealed()),
      },
    );

    expect(await run(target, { first: [round] })).toMatchObject({
      runError: undefined,
      faults: { kill: 2 },
    });
  });

  it('does not count the round if the first node is not seen to start', async () => {
    const target = createFakeTarget({}, { isUp: deny });

    expect(await run(target, { first: [{ ...round, name: 'w1-first' }] })).toMatchObject({
      situations: [],
      notCovered: ['w1-first (w1 was not seen to start within 30 s while other nodes were down)'],
    });
  });

  it.for([100, 30_000])('repeats an early healing that fails after %i ms', async (delayMs) => {
    const healed: number[] = [];
    const target = createFakeTarget(
      {},
      {
        async heal(faults) {
          if (systemClock.now() > 1_000) return healed.push(...faults.map(({ id }) => id));
          await systemClock.sleep(delayMs);
          throw new Error('w1 is not ready');
        },
      },
    );

    expect((await run(target, { first: [round] })).runError).toBeUndefined();
    expect(healed).toEqual([2, 1]);
  });
});

describe('a situation', () => {
  const crash = crashDuringWrites('power-loss', layout.targets, 1_000);
  const catchUp = crashAfterCatchUp('kill', 1_000);

  it.for([
    [1, []],
    [Infinity, ['power-loss-during-writes (the writes had stalled before the fault took effect)']],
  ] as const)(
    'is repeated once if %d power losses come long after the last write',
    async ([lateCount, notCovered]) => {
      const marks: { at: number; kind: 'fault'; text: string }[] = [];
      let lastWrite: ReturnType<typeof createWrite> | undefined;
      const history = {
        marks,
        get operations() {
          return [lastWrite ?? createWrite('w2')];
        },
      };
      const target = createFakeTarget(
        { clients: [{ history }] },
        {
          async inject() {
            lastWrite = createWrite('w2');
            await systemClock.sleep(marks.length < lateCount ? 3_600 : 100);
            marks.push({ at: systemClock.now(), kind: 'fault', text: '' });
            return undefined;
          },
          heal: () => Promise.resolve((lastWrite = undefined)),
        },
      );

      expect(await run(target, { first: [crash] })).toMatchObject({
        faults: { 'power-loss': 2 },
        notCovered,
      });
    },
  );

  it.for<[string, Round, number]>([
    ['no write succeeded', crash, 0],
    ['writes did not continue without w1', catchUp, 1],
    ['w1 did not catch up', catchUp, 500],
  ])('does not count if %s', async ([reason, round, writes]) => {
    const clients = [createBusyClient(() => Array.from({ length: writes }, () => 'w2'))];
    const target = createFakeTarget(
      { clients },
      { createCatchUpTest: () => Promise.resolve(deny) },
    );

    expect(await run(target, { first: [round] })).toMatchObject({
      situations: [],
      notCovered: [`${round.name} (${reason} within 45 s)`],
      runError: undefined,
    });
  });

  it('ends a replay with an error if its remaining faults would be left out', async () => {
    const target = createFakeTarget(
      { clients: [createBusyClient(() => Array.from({ length: 500 }, () => 'w2'))] },
      { createCatchUpTest: () => Promise.resolve(deny) },
    );

    const { runError } = await run(target, planReplay({ version: 1, rounds: [catchUp] }));

    expect(runError).toMatchObject({
      code: 'E_FAILED',
      message: 'cannot replay the rest of the round: w1 did not catch up within 45 s',
    });
  });

  it('is healed at the deadline, does not count, and is saved whole', async () => {
    const target = createFakeTarget({}, { isReplaced: deny });

    const result = await run(
      target,
      { first: [], later: [isolation], expected: ['isolated-primary'] },
      { timeMs: 9_000 },
    );

    expect(target.events.at(-1)).toBe('9000 heal 1');
    expect(result).toMatchObject({
      notCovered: ['isolated-primary (the run was too short)'],
      schedule: { rounds: [isolation] },
    });
  });

  it('is healed as soon as the run is aborted', async () => {
    const aborted = new AbortController();
    const isReplaced = () => {
      systemClock.setTimer(5_000 - systemClock.now(), () => aborted.abort());
      return deny();
    };

    const result = await run(
      createFakeTarget({}, { isReplaced }),
      { first: [isolation, crash], expected: ['isolated-primary'] },
      { signal: aborted.signal },
    );

    expect(result).toMatchObject({
      healedAt: 5_000,
      injected: { length: 1 },
      notCovered: ['isolated-primary (the run ended early)'],
    });
  });
});
