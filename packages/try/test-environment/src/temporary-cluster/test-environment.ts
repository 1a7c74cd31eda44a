// Code shared by the etcd and Kubernetes test environments of `corral try`. A test environment owns
// one cluster and runs the test command against it.
import { delimiter, join, resolve } from 'node:path';
import type { Cluster, Environment } from '@corral/cluster';
import { systemClock, withUserPath } from '@corral/kit';
import type { RunProcesses } from '@corral/kit';
import type {
  CommandResult,
  Invocation,
  RunOptions,
  TestEnvironment as SearchEnvironment,
} from '@corral/fault-search';
import type { Context } from '../context/context.js';
import type { ForeignServerGuard } from '../foreign-servers/guard.js';
import { emptyDirectory, withoutOutputs } from './output-variables.js';
import type { RecordedOutput } from './recorded-output.js';
import { runCommandUnderTest } from './run-command.js';
import { buildCommandEnv } from './command-env.js';
import type { EnvironmentOverrides } from './command-env.js';

const defaultTimeoutMs = 600_000;
/**
 * The variables whose values Corral sets only as defaults. A wrapper around the tests, such as a Makefile, may
 * override them.
 */
const defaultVariables = new Set(['ETCDCTL_API', 'PYTHONUNBUFFERED']);

export type TestEnvironmentOptions = {
  readonly boot: () => Promise<Cluster>;
  /** Processes whose command line contains this text may be killed. */
  readonly kill: string | undefined;
  readonly command: readonly string[];
  readonly context: Context;
  readonly guard: ForeignServerGuard;
  /**
   * Receives the processes of each command that prepares the tests. Such a command may start daemons that the
   * tests use until the search ends.
   */
  readonly onSetupStep?: (processes: RunProcesses) => void;
};

export interface TestEnvironment extends SearchEnvironment {
  close(): Promise<void>;
}

export async function runUnderTest(
  { command, context, guard, onSetupStep }: TestEnvironmentOptions,
  {
    invocation = { words: command },
    testId,
    inspector,
    isSetupStep = false,
    userVariables = {},
    outputDir,
    intercept,
    limitMs: timeoutMs = defaultTimeoutMs,
    signal = context.signal,
  }: RunOptions,
  setup: EnvironmentOverrides & {
    readonly cluster: Cluster;
    readonly output?: RecordedOutput | undefined;
    /** Called right before the command starts. The fault proxy measures its times from this call. */
    readonly onStart: () => Promise<void> | void;
  },
): Promise<CommandResult> {
  const userEnv = { ...withUserPath(context.environment), ...userVariables };
  const discardedOutputDir = join(setup.cluster.folder, 'discarded');
  emptyDirectory(discardedOutputDir);
  // Set `CORRAL_TRY` to tell the tests that the search chooses the faults. A test that requests its own fault
  // then knows not to fail if that fault is never injected.
  const base = {
    ...withoutOutputs(userEnv, outputDir ?? discardedOutputDir),
    ...(outputDir !== undefined && userVariables),
    PYTHONUNBUFFERED: '1',
    CORRAL_TRY: '1',
  };
  const overrides = Object.entries(userVariables).filter(([name]) => defaultVariables.has(name));
  // Let a wrapper such as a Makefile override Corral's defaults. `--env` still takes precedence, because
  // `setup.finalize` applies it later.
  const variables = { ...setup.variables, ...Object.fromEntries(overrides) };
  const standardEnv = await buildCommandEnv(setup.cluster, base, { ...setup, variables });
  const result = await guard.watch(testId, async (guardSignal) => {
    const start = (actualInvocation: Invocation): Promise<CommandResult> => {
      const cwd = resolve(context.folder, actualInvocation.cwd ?? '.');
      const env = applyInvocationEnv(actualInvocation, standardEnv);
      return runCommandUnderTest(guard.wrap(actualInvocation.words, cwd, env), {
        cwd,
        env,
        stdoutFile: actualInvocation.stdoutFile,
        inspector,
        output: setup.output,
        keepDetached: isSetupStep ? onSetupStep : undefined,
        timeoutMs,
        signal: AbortSignal.any([signal, guardSignal]),
      });
    };
    // Round the proxy's start time up, so that a request never seems to precede the failure or cleanup that
    // caused it.
    const proxyStartedAt = systemClock.wallTime() + 1;
    await setup.onStart();
    const exit = await (intercept?.({ invocation, env: standardEnv, start }) ?? start(invocation));
    // Move the run's start time (`from`) back to the proxy's start time. If it were much later, a change could
    // seem to precede the request that caused it. A wrapper command that continues from an earlier run keeps
    // its earlier start time.
    const delayMs = Math.max(0, exit.from - proxyStartedAt);
    return { ...exit, from: exit.from - delayMs, lengthMs: exit.lengthMs + delayMs };
  });
  if (guard.error !== undefined) throw guard.error;
  return result;
}

function applyInvocationEnv(
  { env, prepend = {} }: Invocation,
  standardEnv: Environment,
): Environment {
  const merged = { ...standardEnv, ...env };
  for (const [name, entry] of Object.entries(prepend)) {
    const existing = merged[name] ?? '';
    // Avoid a trailing delimiter, because an empty path entry means the current directory.
    merged[name] = existing === '' ? entry : `${entry}${delimiter}${existing}`;
  }
  return merged;
}
