// Each stage of `corral try` has a cluster of its own, and runs the command there.
import { delimiter, resolve } from 'node:path';
import type { Cluster } from '@corral/cluster';
import type { Invocation, RunOptions, Stage } from '@corral/search';
import type { Context } from '../context/context.js';
import type { Environment } from '../context/proxies.js';
import { withUsersPath } from '../context/users-path.js';
import { runCommandUnderTest } from './command-run.js';
import type { CommandRun } from './command-run.js';
import { environmentIn } from './environment.js';
import type { Additions } from './environment.js';

const firstLimitMs = 600_000;

export type StageOptions = {
  readonly boot: () => Promise<Cluster>;
  /** Programs with that word in their command line may be killed. */
  readonly kill: string | undefined;
  readonly command: readonly string[];
  readonly context: Context;
};

export interface OpenStage extends Stage {
  /** Nothing of it is left. */
  close(): Promise<void>;
}

export async function runUnderTest(
  { command, context }: StageOptions,
  {
    invocation = { words: command },
    inspector,
    limitMs = firstLimitMs,
    signal = context.signal,
  }: RunOptions,
  around: Additions & {
    readonly cluster: Cluster;
    /** Just before the command starts: the witness counts its times from there. */
    readonly begin: () => Promise<void> | void;
  },
): Promise<CommandRun> {
  // By CORRAL_TRY, tests that ask for a failure know that the search chooses what fails.
  const given = { ...withUsersPath(context.environment), PYTHONUNBUFFERED: '1', CORRAL_TRY: '1' };
  const usual = await environmentIn(around.cluster, given, around);
  const env = environmentOf(invocation, usual);
  const { words, cwd = '.', stdoutFile } = invocation;
  await around.begin();
  return runCommandUnderTest(words, {
    cwd: resolve(context.folder, cwd),
    env,
    stdoutFile,
    inspector,
    limitMs,
    signal,
  });
}

function environmentOf({ env, prepend = {} }: Invocation, usual: Environment): Environment {
  const all = { ...usual, ...env };
  for (const [name, first] of Object.entries(prepend)) {
    const rest = all[name] ?? '';
    // An empty entry would stand for the current directory.
    all[name] = rest === '' ? first : `${first}${delimiter}${rest}`;
  }
  return all;
}
