// Finds the runner that recognizes a command.
import { cargoRunner } from '../runners/cargo/runner.js';
import { ginkgoRunner } from '../runners/go-commands/ginkgo.js';
import { goRunner } from '../runners/go-commands/go-test.js';
import { gotestsumRunner } from '../runners/go-commands/gotestsum.js';
import { createPackageScriptRunner } from '../runners/javascript/package-scripts.js';
import { javascriptRunners } from '../runners/javascript/runners.js';
import { mavenRunner } from '../runners/maven/runner.js';
import { pythonRunners } from '../runners/python/runners.js';
import type { Runner, RunnerContext } from '../runners/runner.js';

const directRunners = [
  goRunner,
  ginkgoRunner,
  gotestsumRunner,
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
