// Tests how the scheduler handles the extra runs that classification rules request.
import { describe, expect, it } from 'vitest';
import type { FollowUp, Rule } from '../../src/classifier/rule.js';
import { parseRun } from '../support/runs.js';
import { buggyLock, refusePut, searchCommand, searchSuite } from '../support/simulated-search.js';
import type { SimulatedTest } from '../support/simulated-search.js';

const [a, b, c] = [refusePut('a'), refusePut('b'), refusePut('c')];
const listKeys = (runs: readonly string[]): string =>
  runs.map((run) => /Put (\w+)/.exec(run)?.[1]).join(' ');

describe('a comparison run with a different fault, requested by a rule', () => {
  const probing: Rule = {
    name: 'probing',
    check({ run, findProbe }) {
      if (run.failure?.name === c.name || findProbe(c) !== undefined) return undefined;
      const next = { purpose: 'probe', fault: c, isUrgent: true } as const;
      return { category: 'undecided', message: '', next };
    },
  };

  it('is shared by all faults that need it, and does not appear in the report', async () => {
    const { result, faultedRuns, progress } = await searchCommand(
      ({ fault }) => fault?.name === c.name,
      { cases: [a, b], rules: [probing] },
    );

    expect(listKeys(faultedRuns)).toBe('a c b');
    expect(result).toMatchObject({ survived: [{}, {}], findings: [], coverage: { tried: 2 } });
    expect(progress).not.toContain('Put c');
  });

  it('is not repeated when its fault has already been tried', async () => {
    const selection = { cases: [c, a], rules: [probing] };

    const { result, faultedRuns } = await searchCommand(() => false, selection);

    expect([listKeys(faultedRuns), result.survived.length]).toEqual(['c a', 2]);
  });
});

it.each([
  [true, 4],
  [false, 12],
])(
  'gives up on an extra run that a rule keeps requesting when its fault cannot be injected (urgent: %s)',
  async (isUrgent, count) => {
    const next: FollowUp = { purpose: 'probe', fault: refusePut('gone'), isUrgent };
    const rules: Rule[] = [
      { name: 'x', check: () => ({ category: 'undecided', message: '', next }) },
    ];

    const { result, faultedRuns } = await searchCommand(() => false, { cases: [a], rules });

    expect([faultedRuns.length, result.undecided?.length]).toEqual([1 + count, 1]);
  },
);

it('pauses the test when a rule requests it, and extends the timeout by the maximum pause', async () => {
  const hold = { maxMs: 5_000, until: () => true };
  const holding: Rule = {
    name: 'holding',
    check: ({ repetitions }) =>
      repetitions.some(({ isHeld }) => isHeld)
        ? undefined
        : { category: 'undecided', message: '', next: { purpose: 'repetition', hold } },
  };
  const faulted: unknown[] = [];

  await searchCommand(
    ({ fault, options }) => {
      if (fault) faulted.push([options.hold, options.limitMs]);
      return false;
    },
    { cases: [a], rules: [holding] },
    { limitMs: 1_000 },
  );

  expect(faulted).toEqual([
    [undefined, 1_000],
    [hold, 6_000],
  ]);
});

it('reruns only one test to confirm a bug that several tests expose', async () => {
  const { result, faultedRuns } = await searchSuite({ a: buggyLock, b: buggyLock });

  expect(faultedRuns.map((run) => run[0]).join('')).toBe('aaab');
  expect(result.findings).toMatchObject([{ alike: [{ tries: 1 }] }]);
});

it.each(['finding', 'undecided'] as const)(
  'confirms a bug at each line, although one with the same cause and no line is confirmed (first run: %s)',
  async (category) => {
    const lines = [[], [1], [2]];
    const command: SimulatedTest = ({ fault }) => {
      const requests = 'Put a\nPut b\nPut c';
      const seen = parseRun(requests).seen.map((request, i) => ({
        ...request,
        caller: { frames: lines[i]!.map((line) => ({ file: 'app.go', line })) },
        ...(request.name === fault?.name && { failure: fault.kind }),
      }));
      return { requests, failure: fault && {}, overrides: { seen } };
    };
    const next = { purpose: 'repetition', isUrgent: true } as const;
    const rule: Rule = {
      name: 'x',
      check: ({ repetitions }) => ({
        message: '',
        cause: 'same',
        ...(category === 'undecided' && repetitions.length === 0
          ? { category, next }
          : { category: 'finding' }),
      }),
    };
    const selection = { cases: [a, b, c], rules: [rule] };

    const { result } = await searchSuite({ command }, { suite: undefined, selection });

    expect(result).toMatchObject({ findings: [{ alike: [{}] }, { alike: [] }], toReview: [] });
  },
);
