// Resolves the ID given with `--test`.
import { ClusterError, nearestName } from '@corral/kit';
import type { Test } from '../runners/runner.js';

/**
 * Returns the test with this ID. For the ID of a subtest, returns the test that may contain it. Throws
 * ClusterError E_USAGE if there is no match.
 */
export function selectTest(id: string, tests: readonly Test[]): Test {
  const withParents = [...tests, ...tests.flatMap(({ parent }) => parent ?? [])];
  const match =
    withParents.find((test) => test.id === id) ??
    tests.find((test) => id.startsWith(`${test.id}/`) || id.startsWith(`${test.id}#`));
  if (match !== undefined) return match;
  const ids = tests.map((test) => test.id);
  const suggestion = nearestName(id, ids) ?? ids.find((other) => other.includes(id));
  const example = ids[0] === undefined ? '' : `. Test IDs look like this: ${ids[0]}`;
  const hint = suggestion === undefined ? example : `. Did you mean: ${suggestion}`;
  throw new ClusterError('E_USAGE', `--test ${id}: the command has no such test${hint}`);
}
