// Checks an external cluster. Faults come from the user's nemesis command, if there is one, and the
// check's keys are deleted afterward.
import type { TimelineEvent } from '@corral/checker';
import { ClusterError } from '@corral/kit';
import { checkNumbers } from '../check/options.js';
import type { CheckOptions } from '../check/options.js';
import { runCheck } from '../check/run.js';
import type { CheckRun } from '../check/run.js';
import { defaultWorkloads } from '../check/workloads.js';
import type { WorkloadName } from '../check/workloads.js';
import { checkCommand } from './check-command.js';
import type { Choice } from './choose.js';
import type { CommandOptions } from './command.js';
import { GuestCluster } from './guest-cluster.js';
import type { GuestAccess } from './guest-cluster.js';
import { OwnNemesis } from './own-nemesis.js';

/** The default rate in requests per second. It is low because others may be using the cluster. */
export const guestRate = 50;

export type GuestCheckOptions = Omit<CheckOptions, 'faults' | 'loseQuorum' | 'api' | 'workload'> & {
  /** Default: `watch` and `lock` with the v3 API, `register` with the v2 API. */
  readonly workload?: CheckOptions['workload'] | undefined;
  /** The command to run with `start` and `stop` for each fault. Without it, no faults are injected. */
  readonly nemesis?: CommandOptions | undefined;
};

/** What is known about a check before its first write. */
export type GuestFacts = Choice & {
  /** The prefix of all keys that the check writes. */
  readonly folder: string;
  readonly workload: readonly WorkloadName[];
  readonly rate: number;
};

export type GuestRun = CheckRun & {
  /** The error that kept the check's keys from being deleted, or undefined if they were deleted. */
  readonly left: ClusterError | undefined;
};

/**
 * Throws `ClusterError` before writing anything if the cluster cannot be checked. Later errors are
 * returned in the result. `onStart` is called once all preconditions are met.
 */
export async function checkEndpoints(
  access: GuestAccess,
  options: GuestCheckOptions,
  onStart: (info: GuestFacts) => void = () => undefined,
): Promise<GuestRun> {
  const { rate = guestRate, nemesis: command, ...rest } = options;
  checkNumbers({ ...rest, rate });
  if (command !== undefined) checkCommand(command);
  await using cluster = await GuestCluster.join(access);
  const { facts: info, folder: keyPrefix, waitFor } = cluster;
  const workload = [options.workload ?? defaultWorkloads(info.api)].flat();
  onStart({ ...info, folder: keyPrefix, workload, rate });
  const environment = {
    waitFor,
    look: () => cluster.look(),
    members: info.members,
    note: (event: TimelineEvent) => cluster.note(event),
  };
  const nemesis = command === undefined ? undefined : new OwnNemesis(command, environment, options);
  cluster.heal = async () => nemesis?.heal();
  let cleanupError: ClusterError | undefined;
  let run: CheckRun;
  try {
    run = await runCheck(
      cluster,
      { ...rest, workload, rate, api: info.api },
      nemesis?.play ?? noFaults,
    );
  } finally {
    await cluster.clean().catch((error: unknown) => {
      if (!(error instanceof ClusterError)) throw error;
      cleanupError = error;
    });
  }
  return { ...run, left: cleanupError };
}

const noFaults = { first: [], nameOf: () => '', strike: () => Promise.resolve('') };
