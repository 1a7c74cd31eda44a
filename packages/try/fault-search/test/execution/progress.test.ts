import { expect, it } from 'vitest';
import { renderFindings } from '../../src/index.js';
import { listTriedRows } from '../../src/report/summary.js';
import { formatTitle } from '../../src/report/wording.js';
import {
  buggyLock,
  propagating,
  refusePut,
  searchCommand,
  searchSuite,
  surviving,
} from '../support/simulated-search.js';
import type { SimulatedTest } from '../support/simulated-search.js';

it.each([1, 3])(
  'prints the same status symbols and fault count as the final report, with %i parallel jobs',
  async (jobs) => {
    const { result, progress } = await searchSuite(
      {
        a: surviving('Put a\nGet a'),
        b: propagating('Put b'),
        c: buggyLock,
        d: buggyLock,
        e: ({ fault }) => ({ requests: fault ? 'Get x' : 'Put e' }),
        f: ({ fault }) => ({ requests: 'Put f', result: fault ? { status: 'skipped' } : {} }),
      },
      { jobs },
    );

    const lines = progress.trimEnd().split('\n');
    const reported = listTriedRows(result).flatMap(({ mark, outcomes }) =>
      outcomes.map((outcome) => ({ mark, title: formatTitle(outcome) })),
    );
    for (const { mark, title } of reported)
      expect(lines.findLast((line) => line.includes(title))).toContain(`${mark} ${title}`);
    expect([reported.length, result.coverage?.tried]).toEqual([7, 7]);
    expect(lines.at(-1)).toContain('faults: 7 tried, 0 left');
  },
);

it('prints a note when a fault triggers the same bug as an earlier finding', async () => {
  const { progress } = await searchSuite({ a: buggyLock, b: buggyLock });

  expect(progress.match(/. \w: Txn.*(?= {3})/g)).toEqual([
    '? a: Txn lock#1=answer-lost, own-write, not confirmed yet',
    '✗ a: Txn lock#1=answer-lost, own-write',
    '✗ b: Txn lock#1=answer-lost, own-write, same cause as an earlier finding',
  ]);
});

it('prints a fault as undecided when the search is interrupted during its rerun', async () => {
  const next = { purpose: 'repetition', isUrgent: true } as const;
  const check = () => ({ category: 'undecided', message: '', next }) as const;

  const { progress } = await searchCommand(
    ({ runNumber, interrupt }) => {
      if (runNumber === 5) interrupt();
      return false;
    },
    { cases: [refusePut('a')], rules: [{ name: 'waiting', check }] },
  );

  expect(progress).toContain('Put a#1=refused, undecided   (faults: 1 tried, 0 left)');
});

it('counts a fault as tried even if it could not be injected, as the final report does', async () => {
  const only = [refusePut('a'), refusePut('gone')];

  const { result, progress } = await searchSuite({ a: surviving('Put a') }, { only });

  expect(progress).toContain('Put gone#1=refused, not injected   (faults: 2 tried, 0 left)');
  expect(renderFindings(result, [])).toContain('2 faults tried:');
});

it('prints "same cause" instead of asking for a review when a run matches a confirmed finding', async () => {
  const createErrorSwallowingTest =
    (mayIgnoreErrors: boolean): SimulatedTest =>
    ({ fault }) => ({
      requests: `Get users/${mayIgnoreErrors} -> found`,
      failure: fault && { message: 'no user', file: 'a.js', line: 1, mayIgnoreErrors },
    });

  const { result, progress } = await searchSuite({
    a: createErrorSwallowingTest(false),
    b: createErrorSwallowingTest(true),
  });

  expect(result.toReview).toEqual([]);
  expect(
    progress.split('\n').findLast((line) => line.includes(' b: Get users/true#1=answer-lost')),
  ).toMatch(/✗.*same cause/);
});

it('marks a fault that corral-try.json accepts as accepted, and not as a finding', async () => {
  const accepted = new Set(['Txn lock#1=answer-lost']);

  const { progress } = await searchSuite({ buggyLock }, { accepted });

  expect(progress).toContain('- Txn lock#1=answer-lost, own-write, accepted');
  expect(progress).not.toContain('✗');
});

it('explains why the number of tests grows when a test has subtests', async () => {
  const tests = { a: surviving('Put a'), 'a/x': surviving('Put x'), 'a/y': surviving('Put y') };

  const { progress } = await searchSuite(tests);

  expect(progress).toMatch(/1 test found.*\nsome tests have subtests/);
});
