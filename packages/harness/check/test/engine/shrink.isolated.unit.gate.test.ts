// Tests the search for the smallest schedule, with reruns that take ten simulated seconds each.
import { ClusterError, systemClock } from '@corral/kit';
import type { Step } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { findSmallestSchedule } from '../../src/engine/reruns.js';
import { describeRounds } from '../../src/engine/schedule.js';
import type { Round } from '../../src/engine/schedule.js';
import type { EvaluatedRun, Rerun } from '../../src/engine/reruns.js';
import { isolatePrimary } from '../../src/engine/situations.js';
import { installFakeClock } from '../support/fake-clock.js';
import { toRound } from '../support/fake-service.js';

const rounds = [
  toRound('kill w1'),
  toRound('pause w3', 'power-loss w1,w2,w3'),
  toRound('kill-unit w2'),
  toRound('pause w1'),
].map((round) => ({ ...round, holdMs: 3_000 }));
const failedRun = {
  schedule: { version: 1, rounds },
  injected: rounds,
  periods: rounds.map((_, i) => ({ from: i * 10, to: i * 10 + 7 })),
  anomalies: ['lost', 'diverged'],
  anomalyAt: 9,
} as const;

/** `findAnomaly` gets the description of a rerun's schedule, the number of the rerun, and its first hold. */
async function shrink(
  findAnomaly: (text: string, count: number, holdMs: number) => string | false,
  budgetMs = 1_000_000,
  overrides: Partial<EvaluatedRun> = {},
) {
  const tried: string[] = [];
  const rerun: Rerun<EvaluatedRun> = async (schedule, signal) => {
    const text = describeRounds(schedule.rounds).replaceAll(/ for \d s/g, '');
    await systemClock.sleep(10_000, { signal }).catch(() => undefined);
    const anomaly = findAnomaly(text, tried.push(text), schedule.rounds[0]?.holdMs ?? 0);
    return {
      ...failedRun,
      anomalies: anomaly === 'lost' || anomaly === 'diverged' ? [anomaly] : [],
      result: { verdict: anomaly === 'undecided' ? anomaly : 'passed' },
      runError: anomaly === 'error' ? new ClusterError('E_FAILED', 'cannot inject') : undefined,
    };
  };
  const outcomes: string[] = [];
  const onProgress = (step: Step): void => {
    if (step.state === 'done') outcomes.push(`${step.outcome ?? 'ok'} ${step.text.split(':')[0]}`);
  };
  const options = { budgetMs, onProgress, signal: new AbortController().signal };
  const result = await installFakeClock().settle(
    findSmallestSchedule(rerun, { ...failedRun, ...overrides }, options),
  );
  const { smallest } = result;
  const summary =
    smallest &&
    `${describeRounds(smallest.rounds).replaceAll(/ for \d s/g, '')}: ${smallest.failures} of ${smallest.reruns}`;
  return { ...result, summary, tried, outcomes };
}

it('starts with the nearest round, and removes the faults and nodes that are not needed', async () => {
  const result = await shrink((text) => text.includes('power-loss w1,w2') && 'lost');

  expect(result.tried[0]).toBe('pause w3 + power-loss w1,w2,w3');
  expect(result).toMatchObject({
    summary: 'power-loss w1,w2: 3 of 3',
    isOutOfTime: false,
    reruns: result.tried.length,
  });
});

it('keeps distant rounds that fail only together, in their order', async () => {
  expect((await shrink((text) => /^kill w1.*pause w1$/.test(text) && 'lost')).summary).toBe(
    'kill w1, then pause w1: 3 of 3',
  );
});

it('finds that no fault is needed', async () => {
  expect((await shrink(() => 'lost')).summary).toBe('no fault: 3 of 3');
});

it('does not count another kind of anomaly', async () => {
  expect(await shrink(() => 'diverged')).toMatchObject({ smallest: undefined, reruns: 4 });
});

it('counts the reruns that passed, also those before the first failure', async () => {
  const { summary, tried } = await shrink((_, count) => count === 2 && 'lost');

  expect(summary).toBe('pause w3 + power-loss w1,w2,w3: 1 of 3');
  expect(tried.filter((text) => text === tried[0])).toHaveLength(3);
});

it.for(['power-loss w1,w2,w3', 'pause w3 + power-loss w1,w2'])(
  'rejects "%s" if it fails less often',
  async (smaller) => {
    let reruns = 0;

    const { summary } = await shrink(
      (text) =>
        (text === smaller ? (reruns += 1) !== 2 : text === 'pause w3 + power-loss w1,w2,w3') &&
        'lost',
    );

    expect(reruns).toBe(2);
    expect(summary).toBe('pause w3 + power-loss w1,w2,w3: 3 of 3');
  },
);

it('prefers two rounds that always fail to one that sometimes does', async () => {
  const { summary } = await shrink(
    (text, count) => (count === 1 || text.startsWith('kill w1, then pause w3')) && 'lost',
  );

  expect(summary).toBe('kill w1, then pause w3: 3 of 3');
});

it('tries to spare each node', async () => {
  const { summary } = await shrink((text) => /power-loss \S*w3/.test(text) && 'lost');

  expect(summary).toBe('power-loss w3: 3 of 3');
});

it.for(['undecided', 'error'])(
  'does not count a rerun with the result "%s" as a pass',
  async (kind) => {
    const result = await shrink((text, count) =>
      text.includes('pause w3') && count !== 2 ? 'lost' : kind,
    );

    expect(result).toMatchObject({ summary: 'pause w3: 3 of 3', undecided: 1, reruns: 6 });
  },
);

it('does not return a smaller schedule that it had no time to confirm', async () => {
  expect((await shrink(() => 'lost', 55_000)).summary).toBe(
    'pause w3 + power-loss w1,w2,w3: 3 of 3',
  );
});

it('spends the last of its time on confirmation, and does not count a rerun that was cut short', async () => {
  const result = await shrink(() => 'lost', 25_000);

  expect(result).toMatchObject({
    summary: 'pause w3 + power-loss w1,w2,w3: 2 of 2',
    isOutOfTime: true,
  });
  expect(systemClock.now()).toBe(25_000);
});

it('reports a rerun as failed only if it has reproduced the anomaly', async () => {
  const results = ['lost', 'diverged', 'undecided', false] as const;

  const { outcomes } = await shrink((_, count) => results[count - 1] ?? 'lost', 45_000);

  expect(outcomes).toEqual([
    'failed reproduced',
    'inconclusive another anomaly (diverged)',
    'inconclusive undecided',
    'ok passed',
    'inconclusive out of time',
  ]);
});

it('keeps its result after an error', async () => {
  const result = await shrink((_, count) => {
    if (count === 1) return 'lost';
    throw new Error('old data');
  });

  expect(result).toMatchObject({
    summary: 'pause w3 + power-loss w1,w2,w3: 1 of 1',
    error: new Error('old data'),
  });
});

it('starts with the last round if the time of the anomaly is unknown', async () => {
  const { tried } = await shrink(() => 'lost', undefined, { anomalyAt: undefined });

  expect(tried[0]).toBe('pause w1');
});

it.for([
  ['pause primary + kill replica-1', 'situation'],
  ['kill replica-1', undefined],
] as const)(
  "keeps roles, and a situation's name only with all its faults: %s",
  async ([needed, name]) => {
    const round = {
      ...toRound('pause primary', 'kill replica-1'),
      holdMs: 3_000,
      name: 'situation',
    };

    const { summary, smallest } = await shrink(
      (text) => text.includes(needed) && 'lost',
      undefined,
      { schedule: { version: 1, rounds: [round] } },
    );

    expect(summary).toBe(`${needed}: 3 of 3`);
    expect(smallest?.rounds[0]?.name).toBe(name);
  },
);

it('reduces a schedule to a named step', async () => {
  const schedule = {
    version: 1,
    rounds: [{ ...toRound(), step: 'compaction' }, ...rounds],
  } as const;

  const { summary } = await shrink((text) => text.includes('compaction') && 'lost', undefined, {
    schedule,
  });

  expect(summary).toBe('compaction: 3 of 3');
});

describe('a long hold', () => {
  const isolation = isolatePrimary('partition', 2_000);
  /** Reduces a round that was held for `heldMs`, and that fails if it waits or is held for `neededMs`. */
  const shrinkHold = (round: Round, heldMs: number, neededMs: number) =>
    shrink(
      (text, _, holdMs) =>
        text !== 'no fault' && (text.includes('until') || holdMs >= neededMs) && 'lost',
      undefined,
      { schedule: { version: 1, rounds: [round] }, injected: [{ ...round, holdMs: heldMs }] },
    );

  it.for([
    [0, 3_000],
    [8_000, 10_000],
    [30_000, 40_000],
  ] as const)('is shortened if %i ms are enough', async ([neededMs, holdMs]) => {
    const round = { ...toRound('pause w1'), holdMs: 40_000 };

    const { smallest } = await shrinkHold(round, 40_000, neededMs);

    expect(smallest).toMatchObject({ rounds: [{ holdMs }], failures: 3 });
  });

  it('replaces a wait in vain from the first rerun on', async () => {
    const { smallest, tried } = await shrinkHold(isolation, 45_000, 8_000);

    expect(describeRounds(smallest?.rounds ?? [])).toBe(
      'partition primary -x- the others for 11 s',
    );
    expect(tried.join()).not.toContain('until');
  });

  it.for([
    ['has seen a takeover', 12_000, 0],
    ['is needed in full', 45_000, 30_000],
  ] as const)('keeps a wait that %s', async ([, heldMs, neededMs]) => {
    expect((await shrinkHold(isolation, heldMs, neededMs)).smallest?.rounds).toEqual([isolation]);
  });
});

it('settles for an unreliable last round if the earlier ones had been verified in full', async () => {
  const overrides = { anomalyAt: undefined, isLastRoundSuspected: true };

  const { summary, tried } = await shrink(
    (_, count) => count === 3 && 'lost',
    undefined,
    overrides,
  );

  expect(summary).toBe('pause w1: 1 of 3');
  expect(tried.join()).not.toContain('then');
});

describe('with quick replays', () => {
  /** Each function says whether a schedule fails with that wait. A full replay takes six times as long. */
  async function search(
    failsQuickly: (text: string) => boolean,
    failsInFull: (text: string) => boolean,
    budgetMs = 6_000_000,
  ) {
    const fullReplays: string[] = [];
    const createReplay =
      (fails: (text: string) => boolean, ms: number): Rerun<EvaluatedRun> =>
      async (schedule, signal) => {
        await systemClock.sleep(ms, { signal });
        const anomalies = fails(describeRounds(schedule.rounds)) ? ['lost'] : [];
        return {
          ...failedRun,
          anomalies,
          anomalyAt: ms,
          result: { verdict: 'passed' },
          runError: undefined,
        };
      };
    const replay = createReplay((text) => fullReplays.push(text) > 0 && failsInFull(text), 60_000);
    const options = {
      budgetMs,
      signal: new AbortController().signal,
      quickReplay: createReplay(failsQuickly, 10_000),
    };
    const result = await installFakeClock().settle(
      findSmallestSchedule(replay, failedRun, options),
    );
    return { ...result, text: describeRounds(result.smallest?.rounds ?? []), fullReplays };
  }
  const hasPowerLoss = (text: string): boolean => /power-loss [w\d,]*w2/.test(text);

  it('confirms the result once with the full wait, and keeps that run as its evidence', async () => {
    const result = await search(hasPowerLoss, hasPowerLoss);

    expect(result.fullReplays).toEqual(['power-loss w2 for 2 s']);
    expect(result.smallest?.evidence.anomalyAt).toBe(60_000);
    expect(result.isUnconfirmed).toBeUndefined();
  });

  it('searches again with the full wait if a slow recovery has misled it', async () => {
    const result = await search((text) => text.includes('pause w3'), hasPowerLoss);

    expect(result.text).toBe('power-loss w2 for 2 s');
  });

  it('says so if the time ends before the confirmation', async () => {
    expect(await search(hasPowerLoss, hasPowerLoss, 60_000)).toMatchObject({
      isUnconfirmed: true,
      isOutOfTime: true,
    });
  });
});
