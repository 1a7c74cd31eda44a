// Which runner a command is.
import { cargoRunner } from '../runners/cargo/runner.js';
import { ginkgoRunner } from '../runners/go-commands/ginkgo.js';
import { goRunner } from '../runners/go-commands/go-test.js';
import { behindPackageScript } from '../runners/javascript/package-scripts.js';
import { javascriptRunners } from '../runners/javascript/runners.js';
import { mavenRunner } from '../runners/maven/runner.js';
import { pythonRunners } from '../runners/python/runners.js';
import type { Runner, Workbench } from '../runners/runner.js';

const direct = [
  goRunner,
  ginkgoRunner,
  ...pythonRunners,
  ...javascriptRunners,
  cargoRunner,
  mavenRunner,
];
const runners: readonly Runner[] = [...direct, behindPackageScript(direct)];

export function runnerOf(
  command: readonly string[],
  where: Pick<Workbench, 'cwd' | 'env'>,
): Runner | undefined {
  return runners.find((runner) => runner.recognizes(command, where));
}
