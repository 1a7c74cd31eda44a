// Parses the option values that several commands share.
import type { Cluster, NodeStatus } from '@corral/cluster';
import { parseDuration, systemClock } from '@corral/kit';
import type { Context } from '../context/context.js';
import { ProgressReporter } from '../render/progress.js';
import type { ProgressOptions } from '../render/progress.js';
import { UsageError } from '../render/error.js';
import type { CommonOptions } from './output-format.js';

export { readChoice, readInteger } from '@corral/kit';

/** Splits arguments into node names. Accepts both `n1 n2` and `n1,n2`. */
export function splitNodeList(args: readonly string[]): readonly string[] {
  return args.flatMap((arg) => arg.split(',')).filter((arg) => arg !== '');
}

export function createProgress(
  options: CommonOptions,
  context: Context,
  title: string,
  interruptedLabel?: ProgressOptions['interruptedLabel'],
): ProgressReporter {
  return new ProgressReporter({
    context,
    interruptedLabel,
    clock: systemClock,
    quiet: options.quiet === true,
    title,
  });
}

/** Parses a duration option into milliseconds. Returns 0 if the option is absent. Throws UsageError. */
export function readDuration(option: string, text: string | undefined): number {
  if (text === undefined) return 0;
  const value = parseDuration(text);
  if (value !== undefined) return value;
  throw new UsageError(`${option} ${text}: expected a duration such as 250ms, 5s or 2m`);
}

/** Resolves a node name or role. Skips the status of units, which costs an exec in each container. */
export function findNode(cluster: Cluster, target: string): Promise<NodeStatus> {
  return cluster.resolve(target, { units: false });
}
