// Tests how runs are spread over parallel jobs, and what happens when a test environment fails.
import { describe, expect, it } from 'vitest';
import { getVerdict, renderFindings } from '../../src/index.js';
import { renderJunit } from '../support/runs.js';
import {
  createTests,
  listExclusions,
  refusePut,
  searchCommand,
  searchSuite,
  surviving,
} from '../support/simulated-search.js';
import type { SimulatedTest } from '../support/simulated-search.js';

const names = 'a b c d e f';
const independent = createTests(names, (key) => surviving(`Put ${key}`));

function usingFixedPort(key: string): SimulatedTest {
  return ({ isConcurrent }) =>
    isConcurrent
      ? { requests: '', failure: { message: 'address already in use' } }
      : { requests: `Put ${key}` };
}

describe('a fault search with several jobs', () => {
  it('runs the tests in parallel, and tries each fault once', async () => {
    const tests = createTests(names, (key) => surviving(`Put ${key}\nGet ${key}`));

    const { result, faultedRuns, concurrencyMax } = await searchSuite(tests, { jobs: 4 });

    expect([concurrencyMax, faultedRuns.length, result.survived.length]).toEqual([4, 12, 12]);
  });

  it('runs one job at a time when two copies of the same test cannot run concurrently', async () => {
    const { result, progress } = await searchSuite(createTests(names, usingFixedPort), { jobs: 4 });

    expect(progress).toMatch(
      /one job at a time: a fails when it runs in parallel with itself\n +address already in use/,
    );
    expect([result.survived.length, result.missed, listExclusions(result)]).toEqual([6, [], []]);
  });

  it('runs a test serially when it fails in parallel with other tests', async () => {
    const tests = { ...independent, ...createTests('x y', usingFixedPort) };

    const { result, progress } = await searchSuite(tests, { jobs: 4 });

    expect(progress).toContain('fails when other tests run in parallel, so it runs serially');
    expect([result.survived.length, result.missed, listExclusions(result)]).toEqual([8, [], []]);
  });

  it('runs one job at a time when the tests start their own servers', async () => {
    const overrides = { hasOwnServer: true };
    const tests = createTests(names, (key) => () => ({ requests: `Put ${key}`, overrides }));

    const { result, concurrencyMax } = await searchSuite(tests, { jobs: 4 });

    expect([concurrencyMax, result.survived.length]).toEqual([1, 6]);
  });
});

describe('when the test environment of a job throws an error', () => {
  const error = new Error('no leader within 60 s');

  it('another job tries the fault instead', async () => {
    const z: SimulatedTest = ({ runNumber }) => {
      if (runNumber === 4) throw error;
      return { requests: 'Put z' };
    };

    const { result } = await searchSuite({ ...independent, z }, { jobs: 2 });

    expect([result.problems, result.survived.length]).toEqual([[error], 7]);
    expect(getVerdict(result)).toBe('untested');
  });

  it('the text report and the JUnit report both show an error', async () => {
    const { result } = await searchCommand(
      ({ fault }) => {
        if (fault?.name === 'Put c') throw error;
        return false;
      },
      { cases: ['a', 'b', 'c'].map(refusePut) },
    );

    expect(renderFindings(result, [])).toMatch(/^No result: the search was aborted: no leader/);
    expect(renderJunit(result)).toContain('tests="4" failures="0" skipped="1" errors="1"');
  });

  it('the search rethrows the error if no fault has been tried yet', async () => {
    const search = searchCommand(() => {
      throw error;
    }, {});

    await expect(search).rejects.toBe(error);
  });
});
