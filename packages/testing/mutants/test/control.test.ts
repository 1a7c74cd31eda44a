// Tests that a failed test counts as a catch only if its file passes on the unmodified code.
import { expect, it, vi } from 'vitest';
import { SuiteControl } from '../src/live/control.js';
import type { Outcome, RunResult } from '../src/live/outcomes.js';

const result = (outcome: Outcome, found = ''): RunResult => ({ outcome, found, message: '' });

it('keeps catches, and runs each of their files once without the bug', async () => {
  const runUnmodified = vi.fn((_file: string) => Promise.resolve(result('survived')));
  const control = new SuiteControl(runUnmodified);
  const runs = [
    result('caught', 'a.test.ts > one'),
    result('caught', 'a.test.ts > suite > two'),
    result('caught', 'b.test.ts > one'),
    result('survived', 'tests: 3 passed, 0 skipped'),
  ];

  expect(await Promise.all(runs.map((run) => control.confirm(run)))).toEqual(runs);
  expect(runUnmodified.mock.calls).toEqual([['a.test.ts'], ['b.test.ts']]);
});

it.each(['caught', 'no-boot', 'error'] as const)(
  'reports an error if the run without the bug ends as %s',
  async (outcome) => {
    const control = new SuiteControl(() => Promise.resolve(result(outcome, 'no fleetd')));

    expect(await control.confirm(result('caught', 'fleet.test.ts > moves'))).toEqual(
      result('error', 'fleet.test.ts does not pass without the bug: no fleetd'),
    );
  },
);
