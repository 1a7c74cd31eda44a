// Applies npm's configuration to the steps of a script. Corral asks npm for the variables that it gives a script, so
// that npm itself combines the project's, the workspace's and the user's .npmrc with the environment.
import { randomUUID } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuote } from '@corral/kit';
import { readOutput } from '../files.js';
import { TestListingError } from '../runner.js';
import type { RunnerContext } from '../runner.js';
import { requireSuccess } from '../toolchain.js';
import type { Step } from './script-steps.js';

type Variables = Readonly<Record<string, string>>;

/** Matches the variables that come from the configuration, and not from the command that asks for them. */
const configVariable =
  /^(NODE_OPTIONS|npm_(node_)?execpath|npm_config_(?!(call|local_prefix|update_notifier)$).*)$/i;
const reportScript =
  'console.log(JSON.stringify([process.cwd(), { ...process.env, NODE_OPTIONS: process.argv[1] || undefined }]))';
/** The user's NODE_OPTIONS may preload modules, which must not run in the reporting process. */
const reportCommand = `NODE_OPTIONS= ${shellQuote(process.execPath)} -e ${shellQuote(reportScript)} -- "$NODE_OPTIONS"`;

/** Adds the configuration's variables to each step, and removes the steps that `ignore-scripts` turns off. */
export async function applyNpmConfig(
  steps: readonly Step[],
  context: RunnerContext,
): Promise<readonly Step[]> {
  const variablesByDir = new Map<string, Variables>();
  for (const dir of new Set(steps.flatMap(({ npmDirs }) => npmDirs)))
    variablesByDir.set(dir, await queryVariables(dir, context));
  // An outer call of npm takes precedence, because it passes its configuration on in the environment.
  const combine = (dirs: readonly string[]): Variables =>
    dirs.reduce((outer, dir) => ({ ...variablesByDir.get(dir), ...outer }), {});
  return steps
    .filter(
      ({ hookNpmDirs = [] }) => readSetting(combine(hookNpmDirs), 'ignore_scripts') !== 'true',
    )
    .map((step) => ({ ...step, env: { ...combine(step.npmDirs), ...step.env } }));
}

/** npm accepts the variable of a setting in either case. */
export function readSetting(variables: Variables, setting: string): string | undefined {
  const name = `npm_config_${setting}`;
  return variables[name] || variables[name.toUpperCase()] || undefined;
}

async function queryVariables(cwd: string, context: RunnerContext): Promise<Variables> {
  const stdoutFile = join(context.scratch, `npm-${randomUUID()}`);
  const words = ['npm', 'exec', '--no-update-notifier', '--call', reportCommand];
  requireSuccess('npm exec', await context.exec({ words, cwd, stdoutFile }));
  const reports = (readOutput(stdoutFile).match(/^\[".*\}\]$/gm) ?? []).map(
    (line) => JSON.parse(line) as [cwd: string, variables: Variables],
  );
  const [report] = reports;
  if (reports.length !== 1 || report?.[0] !== realpathSync(cwd))
    throw new TestListingError("npm's configuration makes it run the script in other directories");
  return Object.fromEntries(
    Object.entries(report[1]).filter(([name]) => configVariable.test(name)),
  );
}
