// Finds the runner that recognizes a command.
import { cargoRunner } from './cargo/runner.js';
import { ginkgoRunner } from './go-commands/ginkgo.js';
import { goRunner } from './go-commands/go-test.js';
import { createPackageScriptRunner } from './javascript/package-scripts.js';
import { javascriptRunners } from './javascript/runners.js';
import { mavenRunner } from './maven/runner.js';
import { pythonRunners } from './python/runners.js';
import type { Runner, RunnerContext } from './runner.js';

const directRunners = [
  goRunner,
  ginkgoRunner,
  ...pythonRunners,
  ...javascriptRunners,
  cargoRunner,
  mavenRunner,
];
const runners: readonly Runner[] = [...directRunners, createPackageScriptRunner(directRunners)];

export function detectRunner(
  command: readonly string[],
  context: Pick<RunnerContext, 'cwd' | 'env'>,
): Runner | undefined {
  return runners.find((runner) => runner.recognizes(command, context));
}
