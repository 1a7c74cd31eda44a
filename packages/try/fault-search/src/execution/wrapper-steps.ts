// Runs the parts of a wrapper such as `make test` that get no faults, and enforces their time limits. These
// parts are the steps between the wrapper's test commands, and the extra run of a test command whose output
// those steps need.
import { basename } from 'node:path';
import { systemClock } from '@corral/kit';
import { observeKeys } from '../runs/final-state.js';
import type { RunOptions, RunResult } from '../runs/test-environment.js';
import type { ShimCall } from '../wrapper/shim-server.js';
import { formatCall } from '../wrapper/wrapper.js';
import type { Steps, Wrapper } from '../wrapper/wrapper.js';
import { findSnapshotFlag } from './command-outputs.js';
import type { ConnectionMonitor } from './connection-monitor.js';
import type { Deadline } from './deadline.js';
import type { SearchOptions } from './options.js';

export type StepDependencies = {
  readonly wrapper: Wrapper;
  readonly monitor: ConnectionMonitor;
  readonly deadline: Deadline;
};

/** The timeout for work that does not count against `--time`. Without it, a hanging test would never end. */
const uncountedTimeMaxMs = 15 * 60_000;
const pollIntervalMs = 100;

export function isBuildTool({ suite }: SearchOptions): boolean {
  return /^(g?make|just|task|go-task)$/.test(basename(suite?.command[0] ?? ''));
}

/**
 * Lets the wrapper run until its next test command, and terminates it if it is still running `graceMs` after the
 * deadline. The time only counts against `--time` if no test command follows, because the wrapper's steps may
 * then be the tests themselves. A build tool such as `make` is assumed to be compiling until a request reaches
 * the cluster, and that time does not count either.
 */
export async function advance(
  options: SearchOptions,
  { wrapper, monitor, deadline }: StepDependencies,
  { graceMs, code }: { readonly graceMs: number; readonly code: number },
): Promise<Steps> {
  const isBuild = isBuildTool(options);
  const startedAt = systemClock.now();
  let extendedAt = startedAt;
  const extendDeadline = (): void => {
    const now = systemClock.now();
    if (!deadline.hasPassed) deadline.extend(now - extendedAt);
    extendedAt = now;
  };
  let overdueAt: number | undefined;
  const timer = systemClock.every(pollIntervalMs, () => {
    const now = systemClock.now();
    if (isBuild && !monitor.isConnected && now - startedAt < uncountedTimeMaxMs) extendDeadline();
    if (deadline.hasPassed) overdueAt ??= now + graceMs;
    if (options.signal.aborted || now >= (overdueAt ?? Infinity)) wrapper.terminate();
  });
  const execute = async (runOptions: RunOptions): Promise<RunResult> => {
    const run = await monitor.observe(runOptions, { isBuild });
    // Ask to repeat failed steps if Corral now listens on the default port. They may have failed only because the
    // port was opened too late for them.
    return { ...run, isToRepeat: monitor.hasDefaultPort && run.code !== 0 };
  };
  const steps = await wrapper.advance(execute, code).finally(() => timer.cancel());
  if (steps.call !== undefined) extendDeadline();
  return steps;
}

/**
 * Runs the intercepted test command unchanged and without faults, so that the wrapper's next steps get its
 * output and its reports.
 */
export async function runWithoutFaults(
  call: ShimCall,
  { signal, say: print, warn = print }: SearchOptions,
  { wrapper, monitor, deadline }: StepDependencies,
): Promise<void> {
  print(`running once without faults (does not count against --time): ${formatCall(call)}\n`);
  const flag = findSnapshotFlag(call);
  if (flag !== undefined) warn(`with ${flag}, the run without faults updates your snapshots\n`);
  await deadline.suspendDuring(() =>
    wrapper.runUnchanged((options) =>
      monitor.observe({ ...options, limitMs: uncountedTimeMaxMs, signal }),
    ),
  );
}

/**
 * Whether the wrapper's own steps did more with the store than read from it or delete keys. If so, they may
 * prepare data or start a service for the tests, or be tests themselves.
 */
export function usesStore(run: RunResult): boolean {
  const { hasOwnServer, seen: requests, usesDirect } = run;
  const keys = observeKeys(run, () => true);
  const mayHaveKeys = keys.kind === 'missing' ? usesDirect === true : keys.value.length > 0;
  if (hasOwnServer === true || mayHaveKeys) return true;
  return requests.some(({ sort: type, text }) => type !== 'read' && !/^delete /i.test(text));
}
