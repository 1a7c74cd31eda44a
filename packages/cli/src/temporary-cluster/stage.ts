// The common part of the test environments of `corral try`. Each has its own cluster, against which
// it runs the test command.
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

const defaultTimeoutMs = 600_000;

export type StageOptions = {
  readonly boot: () => Promise<Cluster>;
  /** Processes whose command line contains this text may be killed. */
  readonly kill: string | undefined;
  readonly command: readonly string[];
  readonly context: Context;
};

export interface OpenStage extends Stage {
  /** Removes the cluster and all other resources. */
  close(): Promise<void>;
}

export async function runUnderTest(
  { command, context }: StageOptions,
  {
    invocation = { words: command },
    inspector,
    limitMs: timeoutMs = defaultTimeoutMs,
    signal = context.signal,
  }: RunOptions,
  setup: Additions & {
    readonly cluster: Cluster;
    /** Called right before the command starts. The fault proxy measures its times from this call. */
    readonly begin: () => Promise<void> | void;
  },
): Promise<CommandRun> {
  // `CORRAL_TRY` tells tests that request a fault that the search chooses the faults instead.
  const base = { ...withUsersPath(context.environment), PYTHONUNBUFFERED: '1', CORRAL_TRY: '1' };
  const standardEnv = await environmentIn(setup.cluster, base, setup);
  const env = applyInvocationEnv(invocation, standardEnv);
  const { words: argv, cwd = '.', stdoutFile } = invocation;
  await setup.begin();
  return runCommandUnderTest(argv, {
    cwd: resolve(context.folder, cwd),
    env,
    stdoutFile,
    inspector,
    limitMs: timeoutMs,
    signal,
  });
}

function applyInvocationEnv(
  { env, prepend = {} }: Invocation,
  standardEnv: Environment,
): Environment {
  const merged = { ...standardEnv, ...env };
  for (const [name, entry] of Object.entries(prepend)) {
    const existing = merged[name] ?? '';
    // An empty entry would mean the current directory.
    merged[name] = existing === '' ? entry : `${entry}${delimiter}${existing}`;
  }
  return merged;
}
