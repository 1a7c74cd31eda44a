// The test files of a user's project that exercise what depends on the version of vitest.

/** The titles of the tests that fail and print a reproduce command, each with those of its suites. */
export const failingTitles = [
  ['outer (1)', 'a > b', `it's $HOME, [a+b]? \\d "é"\n|`],
  ['', 'unnamed suite'],
  ['top'],
] as const;

const [[outer, inner, title]] = failingTitles;

const titlesTest = `import { describe } from 'vitest';
import { expect, test } from 'corral/vitest';

const fail = () => expect({ operations: [], marks: [] }).toBeLinearizable();
describe(${JSON.stringify(outer)}, () => {
  describe(${JSON.stringify(inner)}, () => {
    test(${JSON.stringify(title)}, fail);
    test(${JSON.stringify(`${title} too`)}, () => {});
  });
  test('top', () => {});
});
describe('', () => test('unnamed suite', fail));
test('top', fail);
`;

const createFakeTimersTest = (setUp: string): string => `import { beforeEach, vi } from 'vitest';
import { expect, failoverTest as test } from 'corral/vitest';

${setUp}
test.override('spec', { central: 1 });
test('uses a cluster', { timeout: 120_000 }, async ({ cluster, startWorkload }) => {
  const load = await startWorkload({ rate: 50 });
  await load.progress(3, 60_000);
  await using etcd = await cluster.etcd3();
  await etcd.put('key', 'value');
  await expect(cluster.waitFor.leader({ not: 'n1', within: 10 })).rejects.toThrow('waited 10 ms');

  await expect(load.stop(60_000)).resolves.toBeLinearizable();
  expect(Date.parse(cluster.plan.createdAt)).toBeGreaterThan(Date.now() + 1_000_000);
  expect(vi.getTimerCount()).toBe(0);
});
`;

export const vitestProjectFiles = {
  'the titles.test.ts': titlesTest,
  'fake-before-import.test.ts': createFakeTimersTest(
    'vi.hoisted(() => void vi.useFakeTimers({ now: 0 }));',
  ),
  'fake-in-hook.test.ts': createFakeTimersTest(
    'beforeEach(() => void vi.useFakeTimers({ now: 0 }));',
  ),
};
