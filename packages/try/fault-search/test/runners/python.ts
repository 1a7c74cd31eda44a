// Helpers for the tests of the Python runners.
import { spawnSync } from 'node:child_process';
import { reportNotTested } from '@corral/kit/testing';
import { pythonRunners } from '../../src/runners/python/runners.js';
import type { Test, TestResult, RunnerContext } from '../../src/runners/runner.js';
import { runAlone } from './runner-context.js';

/** Set CORRAL_TEST_PYTHON to run these tests with another Python installation. */
export const python = process.env['CORRAL_TEST_PYTHON'] ?? '/usr/bin/python3';

/** Stops pytest from loading every installed plug-in, which would dominate the run time. */
export const pytestEnv = { PYTEST_DISABLE_PLUGIN_AUTOLOAD: '1' };

/**
 * Returns whether all the Python modules are installed. If not, prints that `subject` is not
 * tested.
 */
export function hasModules(modules: readonly string[], subject: string): boolean {
  const importCheck =
    'import importlib.util as u, sys; sys.exit(not all(map(u.find_spec, sys.argv[1:])))';
  if (spawnSync(python, ['-c', importCheck, ...modules]).status === 0) return true;
  reportNotTested(`${subject} is not tested: it needs ${python} with ${modules.join(', ')}`);
  return false;
}

export async function listTests(
  command: readonly string[],
  context: RunnerContext,
): Promise<readonly Test[]> {
  const runner = pythonRunners.find((candidate) => candidate.recognizes(command, context));
  if (runner === undefined) throw new Error(`no runner recognizes ${command.join(' ')}`);
  return await runner.list(command, context);
}

export async function listTestIds(
  command: readonly string[],
  context: RunnerContext,
): Promise<string[]> {
  return (await listTests(command, context)).map(({ id }) => id);
}

/**
 * Runs each test in its own process, and returns the results by test ID. `prefix` is removed from
 * each ID, and timestamps are removed from each result.
 */
export async function runEachTest(
  command: readonly string[],
  context: RunnerContext,
  prefix = '',
): Promise<Record<string, TestResult>> {
  const results: Record<string, TestResult> = {};
  for (const test of await listTests(command, context)) {
    results[test.id.replace(prefix, '')] = omitTimes((await runAlone(test, context)).result);
  }
  return results;
}

export function omitTimes(result: TestResult): TestResult {
  const json = JSON.stringify(result, (key, value: unknown) =>
    key === 'at' || key === 'phases' ? undefined : value,
  );
  return JSON.parse(json) as TestResult;
}

/** Returns the number of the line in `source` that ends with the Python comment `# <mark>`. */
export function findLine(source: string, mark: string): number {
  return source.split('\n').findIndex((line) => line.endsWith(`# ${mark}`)) + 1;
}
