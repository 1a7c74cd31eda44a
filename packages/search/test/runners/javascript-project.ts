// A JavaScript project that has this repository's test runners installed.
import { existsSync, readFileSync, symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { Runner, Test, TestResult, RunnerContext } from '../../src/runners/runner.js';
import { runAlone, workbenchIn } from './workbench.js';

const modules = join(import.meta.dirname, '../../../../node_modules');

export function projectWith(
  files: Record<string, string>,
  env: RunnerContext['env'] = {},
): RunnerContext {
  // As in a user's shell, which npm has not changed.
  const directories = (process.env['PATH'] ?? '').split(delimiter);
  const PATH = directories.filter((one) => !one.endsWith('node_modules/.bin')).join(delimiter);
  const bench = workbenchIn({ 'package.json': '{}', ...files }, { PATH, ...env });
  symlinkSync(modules, join(bench.cwd, 'node_modules'));
  return bench;
}

/** Code for a project's tests that notes what has run. */
export const note = (text: string): string =>
  `process.getBuiltinModule('fs').appendFileSync('notes', ${JSON.stringify(`${text}\n`)})`;

export function notesOf(bench: RunnerContext): readonly string[] {
  const path = join(bench.cwd, 'notes');
  return existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : [];
}

export const idsOf = (tests: readonly Test[]): readonly string[] => tests.map(({ id }) => id);

/** Runs each test alone. The key is the last title. */
export async function resultsOf(
  runner: Runner,
  command: readonly string[],
  bench: RunnerContext,
): Promise<Record<string, TestResult>> {
  const results: Record<string, TestResult> = {};
  for (const test of await runner.list(command, bench)) {
    results[test.id.split(' > ').at(-1) ?? ''] = (await runAlone(test, bench)).result;
  }
  return results;
}
