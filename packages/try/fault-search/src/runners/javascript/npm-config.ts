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

/**
 * Matches the environment variables that reflect npm's configuration. It excludes those that only result from
 * the `npm exec` command with which Corral queries them.
 */
const configVariable =
  /^(NODE_OPTIONS|npm_(node_)?execpath|npm_config_(?!(call|local_prefix|update_notifier)$).*)$/i;
const reportScript =
  'console.log(JSON.stringify([process.cwd(), { ...process.env, NODE_OPTIONS: process.argv[1] || undefined }]))';
/**
 * The shell command that prints its working directory and environment as JSON. It passes NODE_OPTIONS as an
 * argument, because that variable may preload modules of the user, which must not run in this process.
 */
const reportCommand = `NODE_OPTIONS= ${shellQuote(process.execPath)} -e ${shellQuote(reportScript)} -- "$NODE_OPTIONS"`;

/**
 * Adds the environment variables from npm's configuration to each step. If `ignore-scripts` is set, it also
 * removes the steps of `pre` and `post` scripts.
 */
export async function applyNpmConfig(
  steps: readonly Step[],
  context: RunnerContext,
): Promise<readonly Step[]> {
  const variablesByDir = new Map<string, Variables>();
  for (const dir of new Set(steps.flatMap(({ npmDirs }) => npmDirs)))
    variablesByDir.set(dir, await queryVariables(dir, context));
  // If npm calls are nested, the outer call's settings take precedence, because npm passes them on in the
  // environment.
  const combine = (dirs: readonly string[]): Variables =>
    dirs.reduce((outer, dir) => ({ ...variablesByDir.get(dir), ...outer }), {});
  return steps
    .filter(
      ({ hookNpmDirs = [] }) => readSetting(combine(hookNpmDirs), 'ignore_scripts') !== 'true',
    )
    .map((step) => ({ ...step, env: { ...combine(step.npmDirs), ...step.env } }));
}

/**
 * Reads an npm setting from its `npm_config_` variable. npm accepts the variable's name in lowercase and in
 * uppercase.
 */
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
