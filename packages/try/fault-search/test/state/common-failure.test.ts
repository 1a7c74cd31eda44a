import { expect, it } from 'vitest';
import { createTests, searchSuite, surviving } from '../support/simulated-search.js';
import type { SimulatedTest } from '../support/simulated-search.js';

const names = Array.from({ length: 100 }, (_, i) => `suite.test${i}`);

function failing(message: string): SimulatedTest {
  return () => ({ requests: 'Get a', failure: { message } });
}

function createSuite(createTest: (index: number) => SimulatedTest) {
  return createTests(names.join(' '), (name) => createTest(names.indexOf(name)));
}

it('stops after a sample of tests has failed for one reason, and shows it', async () => {
  const tests = createSuite((i) => failing(`test${i}: no schema in /build/${i}x after ${i} ms`));

  await expect(searchSuite(tests)).rejects.toMatchObject({
    code: 'E_FAILED',
    message:
      'all 9 tests that were sampled from the 100 failed without a fault, for the same reason. For example, suite.test0:\n  test0: no schema in /build/0x after 0 ms',
  });
});

it('continues if only the first tests are broken', async () => {
  const tests = createSuite((i) => (i < 90 ? failing('no schema') : surviving(`Put k${i}`)));

  const { result } = await searchSuite(tests);

  expect(result.survived).not.toEqual([]);
});

it('continues if a small group in the middle of the suite works', async () => {
  const entries = Object.entries(createSuite(() => failing('no schema')));
  const tests = Object.fromEntries(entries.toSpliced(50, 0, ['other.test', surviving('Put a')]));

  const { faultedRuns } = await searchSuite(tests);

  expect(faultedRuns).toEqual(['other.test: Put a#1=answer-lost']);
});

it('continues if the tests fail for different reasons', async () => {
  const tests = createSuite((i) =>
    i === 50 ? surviving('Put a') : failing(i % 2 ? 'no schema' : 'no user'),
  );

  const { faultedRuns } = await searchSuite(tests);

  expect(faultedRuns).toEqual(['suite.test50: Put a#1=answer-lost']);
});

it('does not count skipped tests as part of the sample', async () => {
  const skipped: SimulatedTest = () => ({ requests: '', result: { status: 'skipped' } });
  const tests = createSuite((i) => {
    if (i === 50) return surviving('Put a');
    return i < 2 ? failing('no schema') : skipped;
  });

  const { faultedRuns } = await searchSuite(tests);

  expect(faultedRuns).toEqual(['suite.test50: Put a#1=answer-lost']);
});
