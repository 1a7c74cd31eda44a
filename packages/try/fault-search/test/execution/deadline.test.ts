// Tests time limits and interruptions. The verdict must not claim more than the completed runs
// show.
import { describe, expect, it } from 'vitest';
import { getVerdict, renderFindings } from '../../src/index.js';
import { renderJunit } from '../support/runs.js';
import {
  createTests,
  refusePut,
  searchCommand,
  searchSuite,
  surviving,
} from '../support/simulated-search.js';
import type { SimulatedTest } from '../support/simulated-search.js';

const cases = ['a', 'b', 'c'].map(refusePut);

it('suggests raising --time when even the first run does not finish within the time limit', async () => {
  const blocking: SimulatedTest = () => ({ requests: 'Put a', blocks: true });

  const { result } = await searchSuite({ blocking }, { timeMs: 50 });

  expect(getVerdict(result)).toBe('untested');
  expect(renderFindings(result, [])).toMatch(
    /^No fault was tried: --time ran out.*A single run takes longer than .* Raise --time/s,
  );
});

it('applies the timeout to every run except the first, which may have to compile the tests', async () => {
  const limits: unknown[] = [];

  await searchCommand(
    ({ options }) => {
      limits.push(options.limitMs);
      return false;
    },
    { cases: cases.slice(0, 1) },
    { limitMs: 45_000 },
  );

  expect(limits).toEqual([Infinity, 45_000, 45_000, 45_000]);
});

describe('a fault search that the user interrupts', () => {
  it('reports how many tests were not run', async () => {
    const slow = (key: string): SimulatedTest => surviving(`Put ${key}`, 30_000);
    const interrupting: SimulatedTest = ({ interrupt }) => {
      interrupt();
      return { requests: 'Put z' };
    };
    const tests = { ...createTests('a b c', slow), interrupting, ...createTests('u v w x', slow) };

    const { result } = await searchSuite(tests);

    expect(renderFindings(result, [])).toMatch(
      /^Not enough coverage: no findings, but 5 tests could not be checked\n.*injected into 3 of 8 tests; 5 not run \(interrupted\)\.\nThe search was interrupted before it finished\.\n$/s,
    );
    const timedOut = { ...result, coverage: { ...result.coverage!, isInterrupted: false } };
    expect(renderFindings(timedOut, [])).toMatch(
      /5 not run \(--time ran out\)\.\nA complete search would take about .* Raise --time/,
    );
  });

  it('keeps its findings, and ignores the failure of the run that was interrupted', async () => {
    // Interrupt the search during a run that has no fault (run 11), and make that run fail.
    const { result, runs } = await searchCommand(
      ({ fault, runNumber, interrupt }) => {
        if (runNumber === 11) interrupt();
        return fault !== undefined || runNumber === 11;
      },
      { cases },
    );

    expect(runs.at(-1)).toBe('command');
    expect(result.findings).toMatchObject([{ outcome: { failure: cases[0], plainFailed: 0 } }]);
  });

  it('asks for a manual review of a failure that it had no time to reproduce', async () => {
    const { result } = await searchCommand(
      ({ fault, runNumber, interrupt }) => {
        if (runNumber === 7) interrupt();
        return fault?.name === 'Put c';
      },
      { cases },
    );

    expect(getVerdict(result)).toBe('untested');
    expect(renderFindings(result, ['true'])).toMatch(
      /^No findings, but 1 run to review\n.*1 of 1 runs with this fault, and in 0 of 3 without it.*corral try --only 'Put c#1=refused' -- true/s,
    );
    expect(renderJunit(result)).toContain('tests="3" failures="0" skipped="0" errors="1"');
  });
});
