// Parses the option values that several commands share.
import { failoverModes } from '@corral/cluster';
import type { Cluster, ClusterSpec, NodeStatus } from '@corral/cluster';
import { parseDuration, systemClock } from '@corral/kit';
import type { Context } from '../context/context.js';
import { ProgressReporter } from '../render/progress.js';
import type { ProgressOptions } from '../render/progress.js';
import { UsageError } from '../render/error.js';
import type { CommonOptions } from './output-format.js';

export { readInteger } from '@corral/kit/internal';

/** Accepts both `n1 n2` and `n1,n2`. */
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

/** Returns milliseconds, or 0 if the option is absent. Throws UsageError. */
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

export function readStore(text: string | undefined): ClusterSpec['store'] {
  return text === undefined ? undefined : readChoice('--store', text, ['corral', 'etcd'] as const);
}

export function readFailover(text: string | undefined): ClusterSpec['failover'] {
  return text === undefined ? undefined : readChoice('--failover', text, failoverModes);
}

export function readChoice<T extends string>(
  option: string,
  text: string,
  choices: readonly T[],
): T {
  const choice = choices.find((candidate) => candidate === text);
  if (choice !== undefined) return choice;
  throw new UsageError(`${option} ${text}: expected one of: ${choices.join(', ')}`);
}

export function readSettings(list: readonly string[] = []): ClusterSpec['set'] {
  return Object.fromEntries(
    list.map((setting) => {
      const [, name, value] = /^([^=]+)=([^]*)$/.exec(setting) ?? [];
      if (name === undefined || value === undefined) {
        throw new UsageError(`--set ${setting}: expected NAME=VALUE, such as max-txn-ops=64`);
      }
      return [name, value];
    }),
  );
}
