// A check of a cluster that is not ours: clients at work, faults by the user's own command or none at all, and
// nothing left behind.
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

/** Requests a second: others use the cluster, too. */
export const guestRate = 50;

export type GuestCheckOptions = Omit<CheckOptions, 'faults' | 'loseQuorum' | 'api' | 'workload'> & {
  /** Default: watch and lock by the v3 API, register by the v2 API. */
  readonly workload?: CheckOptions['workload'] | undefined;
  /** Runs for each fault, with `start` and `stop`; without it nothing is broken. */
  readonly nemesis?: CommandOptions | undefined;
};

/** Known before the first write. */
export type GuestFacts = Choice & {
  /** All that is written is below this key. */
  readonly folder: string;
  readonly workload: readonly WorkloadName[];
  readonly rate: number;
};

export type GuestRun = CheckRun & {
  /** Why keys of the check are still there; undefined when they are gone. */
  readonly left: ClusterError | undefined;
};

/**
 * Throws ClusterError for what cannot be checked, before anything is written; whatever goes wrong later is in the
 * result. `onStart` is called when nothing speaks against the check.
 */
export async function checkEndpoints(
  access: GuestAccess,
  options: GuestCheckOptions,
  onBegin: (facts: GuestFacts) => void = () => undefined,
): Promise<GuestRun> {
  const { rate = guestRate, nemesis: command, ...rest } = options;
  checkNumbers({ ...rest, rate });
  if (command !== undefined) checkCommand(command);
  await using cluster = await GuestCluster.join(access);
  const { facts, folder, waitFor } = cluster;
  const workload = [options.workload ?? defaultWorkloads(facts.api)].flat();
  onBegin({ ...facts, folder, workload, rate });
  const world = {
    waitFor,
    look: () => cluster.look(),
    members: facts.members,
    note: (mark: TimelineEvent) => cluster.note(mark),
  };
  const nemesis = command === undefined ? undefined : new OwnNemesis(command, world, options);
  cluster.heal = async () => nemesis?.heal();
  let left: ClusterError | undefined;
  let run: CheckRun;
  try {
    run = await runCheck(
      cluster,
      { ...rest, workload, rate, api: facts.api },
      nemesis?.play ?? watching,
    );
  } finally {
    await cluster.clean().catch((error: unknown) => {
      if (!(error instanceof ClusterError)) throw error;
      left = error;
    });
  }
  return { ...run, left };
}

/** Nothing is broken. */
const watching = { first: [], nameOf: () => '', strike: () => Promise.resolve('') };
