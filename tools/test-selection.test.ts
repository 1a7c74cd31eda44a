import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { isSelected, packagesByTestFile } from './test-selection.js';

const fleetTest = 'e2e/tests/scenarios/fleet.test.ts';
const affectedByCli = ['packages/cli', 'e2e'];

it.each([
  ['its project is affected', 'packages/cli/test/a.slow.test.ts', affectedByCli, [], true],
  ['its project is not affected', 'packages/raft/test/a.slow.test.ts', affectedByCli, [], false],
  [
    'only a project with a similar name is affected',
    'packages/cli-b/test/a.slow.test.ts',
    affectedByCli,
    [],
    false,
  ],
  [
    'it is not assigned to a package',
    'e2e/tests/failover/article.test.ts',
    affectedByCli,
    [],
    true,
  ],
  ['its assigned package is affected', fleetTest, [...affectedByCli, 'packages/fleet'], [], true],
  [
    'its assigned package is not affected',
    fleetTest,
    affectedByCli,
    ['packages/cli/src/main.ts'],
    false,
  ],
  ['it runs the README', 'e2e/tests/serial/newcomer.test.ts', [], ['README.md'], true],
  [
    'the page that it runs has changed',
    'e2e/tests/scenarios/runbooks.test.ts',
    [],
    ['docs/runbooks.md'],
    true,
  ],
  ['the file itself has changed', fleetTest, affectedByCli, [fleetTest], true],
  ['its support code has changed', fleetTest, affectedByCli, ['e2e/support/fixtures.ts'], true],
  ['another test has changed', fleetTest, affectedByCli, ['e2e/tests/etcd/quorum.test.ts'], false],
])(
  '`isSelected` decides whether to run a test file when %s',
  (_, test, affected, changed, expected) => {
    expect(isSelected(test, { affected, changed })).toBe(expected);
  },
);

it('`packagesByTestFile` lists only test files and packages that exist', () => {
  const paths = Object.entries(packagesByTestFile).flatMap(([test, names]) => [
    test,
    ...names.map((name) => `packages/${name}`),
  ]);

  expect(paths.filter((path) => !existsSync(join(import.meta.dirname, '..', path)))).toEqual([]);
});
