// Creates a temporary JavaScript project that has this repository's test runners installed.
import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect } from 'vitest';
import type { Runner, Test, TestResult, RunnerContext } from '../../src/runners/runner.js';
import { runAlone, createRunnerContext } from './runner-context.js';

const modulesDir = join(import.meta.dirname, '../../../../../node_modules');

export const passedResult = {
  status: 'passed',
  phases: [{ phase: 'clean-up', at: expect.any(Number) as unknown }],
};

export function createProject(
  files: Record<string, string>,
  env: RunnerContext['env'] = {},
): RunnerContext {
  const project = createEmptyProject(files, env);
  symlinkSync(modulesDir, join(project.cwd, 'node_modules'));
  return project;
}

/** Installs only the commands, because `npm exec` reads every installed package. */
export function createNpmProject(
  files: Record<string, string>,
  env: RunnerContext['env'] = {},
): RunnerContext {
  const project = createEmptyProject(files, env);
  mkdirSync(join(project.cwd, 'node_modules'));
  symlinkSync(join(modulesDir, '.bin'), join(project.cwd, 'node_modules/.bin'));
  return project;
}

function createEmptyProject(
  files: Record<string, string>,
  env: RunnerContext['env'],
): RunnerContext {
  // Remove the directories that npm adds to PATH, because a user's shell does not have them.
  const directories = (process.env['PATH'] ?? '').split(delimiter);
  const PATH = directories.filter((dir) => !dir.endsWith('node_modules/.bin')).join(delimiter);
  return createRunnerContext({ 'package.json': '{}', ...files }, { PATH, ...env });
}

/**
 * Returns a JavaScript statement that appends `text` to calls.log. Fixtures use it to record which
 * tests and hooks have run.
 */
export const logCall = (text: string): string =>
  `process.getBuiltinModule('fs').appendFileSync('calls.log', ${JSON.stringify(`${text}\n`)})`;

export function readLog(project: RunnerContext): readonly string[] {
  const path = join(project.cwd, 'calls.log');
  return existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : [];
}

export const listIds = (tests: readonly Test[]): readonly string[] => tests.map(({ id }) => id);

/**
 * Runs each test in its own process. Returns the results by test title, without file and suite
 * names.
 */
export async function runEachTest(
  runner: Runner,
  command: readonly string[],
  project: RunnerContext,
): Promise<Record<string, TestResult>> {
  const results: Record<string, TestResult> = {};
  for (const test of await runner.list(command, project)) {
    results[test.id.split(' > ').at(-1) ?? ''] = (await runAlone(test, project)).result;
  }
  return results;
}
