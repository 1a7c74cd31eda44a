// Which runner a command is.
import { cargoRunner } from './cargo/runner.js';
import { goRunner } from './go/runner.js';
import { behindPackageScript } from './javascript/package-scripts.js';
import { javascriptRunners } from './javascript/runners.js';
import { mavenRunner } from './maven/runner.js';
import { pythonRunners } from './python/runners.js';
import type { Runner, Workbench } from './runner.js';

const direct = [goRunner, ...pythonRunners, ...javascriptRunners, cargoRunner, mavenRunner];
const runners: readonly Runner[] = [...direct, behindPackageScript(direct)];

export function runnerOf(
  command: readonly string[],
  where: Pick<Workbench, 'cwd' | 'env'>,
): Runner | undefined {
  return runners.find((runner) => runner.recognizes(command, where));
}
