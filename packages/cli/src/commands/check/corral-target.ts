// Checks a Corral cluster, either an existing one or one that is booted for the check.
import { randomBytes } from 'node:crypto';
import { ClusterError, errorMessage, systemClock } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { Cluster, resolveSpec } from '@corral/cluster';
import type { ClusterStatus } from '@corral/cluster';
import {
  addClusterSecrets,
  checkBeforeBoot,
  describeCrashes,
  identifyCodeUnderTest,
  requireFreshBuild,
  runCheck,
  runDefaultCheck,
  saveRaftTrace,
  withSmallSnapshots,
  writeLogs,
} from '@corral/cluster/check';
import type { DefaultCheckOptions } from '@corral/cluster/check';
import {
  chooseSettings,
  defaultWorkloads,
  durationForAllKindsMs,
  planInitialFaults,
  toLimit,
} from '@corral/check/check';
import type {
  CheckFaultKind,
  CheckOptions,
  CheckSettings,
  RunFacts,
  Schedule,
} from '@corral/check/check';
import { allCheckFaultKinds } from '@corral/check/faults';
import { parseOptions, pickOptions, toArguments } from '@corral/cluster/options';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import { version } from '../../context/version.js';
import { UsageError } from '../../render/error.js';
import type { ProgressReporter } from '../../render/progress.js';
import { pluralize } from '../../render/table.js';
import { readChoice } from '../../options/options.js';
import { findCandidates, isClusterNamed, openCluster } from '../../options/select-cluster.js';
import { withDeletionTarget } from '../../options/select-for-deletion.js';
import { adaptBootRemedies } from './boot-remedies.js';
import { evaluateEtcdOutcome } from './results.js';
import {
  describeUncomparedMembers,
  externalOnlyOptions,
  joinWithAnd,
  formatSharedOptions,
} from './target.js';
import type {
  CheckParams,
  CheckFlags,
  CheckOutcome,
  CheckOutput,
  CheckTarget,
  EtcdOutcome,
} from './target.js';

type FaultCheckParams = CheckParams & {
  readonly faults: readonly CheckFaultKind[];
  readonly loseQuorum: boolean;
  /** True for the default check, which runs if none of `--workload`, `--api` and `--faults` is given. */
  readonly isDefault: boolean;
};

/** What a check and its reruns have in common. */
type CheckSetup = Pick<Context, 'environment'> & {
  readonly flags: CheckFlags;
  /** Whether the check has booted the cluster. */
  readonly isFresh: boolean;
  readonly settings: CheckSettings | undefined;
};

/** The default time of the default check if it may lose the quorum, because it then has more aimed rounds. */
const fullCheckMs = 45_000;

export async function createCorralTarget(
  commonParams: CheckParams,
  flags: CheckFlags,
  context: Context,
  { progress, redactor }: CheckOutput,
): Promise<CheckTarget> {
  const { signal, environment } = context;
  const misplacedOption = externalOnlyOptions.find((option) => flags[option] !== undefined);
  if (misplacedOption !== undefined) {
    throw new UsageError(
      `--${misplacedOption} applies only to an external cluster: add --endpoints URL,URL`,
    );
  }
  const isDefault = [flags.workload, flags.api, flags.faults].every((flag) => flag === undefined);
  const faults = readFaults(
    flags.faults ?? (flags.schedule === undefined ? 'kill,partition,pause' : 'none'),
  );
  const params = { ...commonParams, faults, loseQuorum: flags.loseQuorum === true, isDefault };
  const { boot, settings, ...opened } = await openOrBootCluster(
    params,
    flags,
    context,
    progress.on,
  );
  const isFresh = boot !== undefined;
  let { cluster } = opened;
  addClusterSecrets(redactor, cluster.plan);
  // Without --time, every planned round runs.
  if (flags.time === undefined) {
    const hasAllRounds = isDefault && (isFresh || params.loseQuorum);
    const neededMs = hasAllRounds ? fullCheckMs : durationForAllKindsMs(faults);
    params.timeMs = Math.max(params.timeMs, neededMs);
  }
  const setup = { flags, environment, isFresh, settings };
  return {
    run() {
      context.onLeave({
        undoing: `Healing the faults and checking the history${isFresh ? `, then removing "${cluster.name}"` : ''}`,
        hint: isFresh
          ? 'the cluster removes itself; to check on it: corral ls'
          : `the faults heal automatically; to heal them now: corral fault heal --all -n ${cluster.name}`,
      });
      return checkCluster(
        cluster,
        setup,
        { ...params, onProgress: progress.on, signal },
        (text) => {
          const plan = flags.schedule === undefined ? text : `replaying ${flags.schedule}`;
          if (flags.quiet !== true) printErr(context, `seed ${params.seed}\n${plan}\n`);
        },
      );
    },
    rerun:
      boot &&
      (async (schedule, rerunSignal) => {
        await cluster.down();
        cluster = await boot(rerunSignal);
        return checkCluster(
          cluster,
          setup,
          { ...params, schedule, signal: rerunSignal },
          () => undefined,
        );
      }),
    writeLogs: (dir) =>
      writeLogs(dir, cluster, environment).catch((error: unknown) =>
        printErr(context, `warning: cannot save the logs of etcd: ${errorMessage(error)}\n`),
      ),
    saveRaftTrace: (dir, outcome) =>
      saveRaftTrace(cluster, dir, findViolationTime(outcome)).catch((error: unknown) => {
        printErr(context, `warning: cannot save the Raft trace: ${errorMessage(error)}\n`);
        return undefined;
      }),
    async close() {
      if (isFresh) await cluster.down();
    },
  };
}

/** Returns the wall time at which the impossible request or the first lost write ended, if there is one. */
function findViolationTime({ parts }: CheckOutcome): number | undefined {
  for (const { history, result } of parts) {
    const { linearizable, lost } = result;
    const request = linearizable.kind === 'violation' ? linearizable.impossible : lost[0];
    if (request === undefined || history.origin === undefined) continue;
    const endedAt = history.origin + (request.returnedAt ?? request.invokedAt);
    return systemClock.wallTime() - systemClock.now() + endedAt;
  }
  return undefined;
}

async function checkCluster(
  cluster: Cluster,
  { flags, environment, isFresh, settings }: CheckSetup,
  options: FaultCheckParams & Pick<CheckOptions, 'onProgress' | 'signal'>,
  announce: (text: string) => void,
): Promise<CheckOutcome> {
  const { faults, isDefault } = options;
  const status = await cluster.status();
  const code = await identifyCodeUnderTest(status);
  const startedAt = new Date(systemClock.wallTime()).toISOString();
  const expectsExits =
    options.schedule?.rounds.some((round) => round.faults.some(failsDisk)) ??
    faults.includes('disk');
  const listCrashes = async (): Promise<readonly string[]> =>
    expectsExits ? [] : describeCrashes(cluster, environment, startedAt);
  const hasCrashed = async (): Promise<boolean> => (await listCrashes()).length > 0;
  const { command, ...run } = isDefault
    ? await runDefault(
        cluster,
        { ...options, hasCrashed, isDisposable: isFresh, settings },
        announce,
      )
    : await runCustomCheck(cluster, { ...options, hasCrashed }, announce);
  let { trouble } = run;
  const crashes = await listCrashes().catch((error: unknown) => {
    // Record the error instead of throwing it, so that the history is still saved. The history may prove
    // a violation.
    const message = `cannot read the members' logs to look for crashes: ${errorMessage(error)}`;
    trouble ??= new ClusterError('E_FAILED', message, { cause: error });
    return [];
  });
  const commonOptions = [
    ...formatSharedOptions(options, flags.time),
    ...(options.loseQuorum ? ['--lose-quorum'] : []),
    ...(options.api === undefined ? [] : [`--api ${options.api}`]),
    isFresh ? `--fresh ${formatFreshOptions(flags, cluster)}` : `-n ${cluster.name}`,
  ].join(' ');
  const testedCode = [`corral ${version()}`, ...(code === undefined ? [] : [code])].join(', ');
  const violations = [...(run.violations ?? []), ...crashes];
  const ignoresSettings = options.schedule?.settings !== undefined && settings === undefined;
  const scope = describeScope(status, expectsExits);
  const gaps = [
    ...(run.gaps ?? []),
    ...(ignoresSettings
      ? [toLimit("the schedule's settings", 'they need the default check with --fresh')]
      : []),
    ...scope.gaps,
  ];
  const { version: scheduleVersion, rounds } = run.rounds.schedule;
  const schedule = { version: scheduleVersion, ...(settings && { settings }), rounds };
  const faultOption = isDefault ? '' : ` --faults ${faults.join(',') || 'none'}`;
  const commands = {
    replayCommand: `${command} ${commonOptions}`,
    reproduceCommand:
      options.schedule === undefined ? `${command}${faultOption} ${commonOptions}` : undefined,
  };
  return evaluateEtcdOutcome(
    {
      ...run,
      ...commands,
      rounds: { ...run.rounds, schedule },
      trouble,
      violations,
      code: testedCode,
      gaps,
      notes: isDefault && !isFresh ? [...scope.notes, { kind: 'existing-cluster' }] : scope.notes,
    },
    options.seed,
  );
}

function failsDisk(fault: Schedule['rounds'][number]['faults'][number]): boolean {
  return fault.kind === 'disk' && (fault.full === true || fault.error === true);
}

/** Lists what the check did not test on this cluster. */
export function describeScope(
  {
    nodes,
    otherMembers = [],
  }: {
    readonly nodes: readonly Pick<ClusterStatus['nodes'][number], 'userUnits'>[];
    readonly otherMembers?: readonly { readonly id: string; readonly name: string }[];
  },
  expectsExits: boolean,
): Pick<RunFacts, 'gaps' | 'notes'> {
  const otherMemberNames = otherMembers.map(({ name, id }) => name || id);
  const unitNames = nodes.flatMap(({ userUnits = [] }) => userUnits.map(({ name }) => name));
  return {
    gaps: [
      ...(expectsExits ? [toLimit('crashes', 'a member exits on purpose if its disk fails')] : []),
      ...describeUncomparedMembers(otherMemberNames, 'on no node'),
    ],
    notes: unitNames.length === 0 ? [] : [{ kind: 'untested', names: [...new Set(unitNames)] }],
  };
}

/**
 * The outcome of a check. `command` is the first part of the command line that reproduces the check, and the
 * caller appends the remaining options.
 */
type PartialOutcome = Omit<EtcdOutcome, 'reproduceCommand' | 'replayCommand'> & {
  readonly command: string;
};

async function runDefault(
  cluster: Cluster,
  options: DefaultCheckOptions,
  announce: (text: string) => void,
): Promise<PartialOutcome> {
  const run = await runDefaultCheck(cluster, options, ({ apis, nodes }) =>
    announce(
      `clients use ${joinWithAnd(apis)} through ${nodes.join(' ')}, for ${options.timeMs / 1_000} s`,
    ),
  );
  return {
    ...run,
    histories: [...run.histories.values()],
    apis: [...run.histories.keys()],
    workload: run.histories.has('v3') ? ['watch', 'lock'] : ['watch'],
    command: 'corral check run',
  };
}

/** Runs a check with the workloads, API and faults that the user chose, instead of the default check. */
async function runCustomCheck(
  cluster: Cluster,
  options: FaultCheckParams & Pick<CheckOptions, 'onProgress' | 'signal' | 'hasCrashed'>,
  announce: (text: string) => void,
): Promise<PartialOutcome> {
  const { faults, api = cluster.plan.etcd === undefined ? 'v2' : 'v3' } = options;
  const workload = options.workload ?? defaultWorkloads(api);
  const { isDefault: _isDefault, ...checkOptions } = options;
  const run = await runCheck(cluster, { ...checkOptions, workload }, () =>
    announce(describeCheck(options)),
  );
  return {
    ...run,
    histories: [run.history],
    workload,
    gaps: faults
      .filter((kind) => options.schedule === undefined && run.faults[kind] === undefined)
      .map((subject) => ({ kind: 'out-of-time', subject, reason: 'did not run' })),
    command: `corral check run --workload ${workload.join(',')}` satisfies Remedy,
  };
}

/**
 * Formats the options that boot the same cluster again with `--fresh`. The size and the runtime are always
 * included, because their defaults may differ on the machine where the check is repeated.
 */
function formatFreshOptions(flags: CheckFlags, { plan }: Cluster): string {
  const others = pickOptions({ ...flags, name: undefined, central: undefined, runtime: undefined });
  return [`--central ${plan.size} --runtime ${plan.runtime}`, ...toArguments(others)].join(' ');
}

/**
 * Opens the cluster to check. Boots a temporary cluster instead if `--fresh` is given, or if the user named
 * no cluster and there is no existing cluster to select. `boot` then boots an equal cluster, and
 * `settings` are those that the seed has chosen for it, or that the schedule records.
 */
async function openOrBootCluster(
  options: FaultCheckParams,
  flags: CheckFlags,
  context: Context,
  onProgress: ProgressReporter['on'],
): Promise<{
  readonly cluster: Cluster;
  readonly boot?: (signal: AbortSignal) => Promise<Cluster>;
  readonly settings?: CheckSettings | undefined;
}> {
  const { home, environment, signal } = context;
  if (flags.fresh !== true) {
    const isNamed = isClusterNamed(undefined, flags, context);
    if (isNamed || (await findCandidates(context)).names.length > 0) {
      const bootOption = Object.keys(pickOptions(flags)).find((flag) => flag !== 'name');
      if (bootOption !== undefined)
        throw new UsageError(
          `--${bootOption} applies only to a cluster that the check boots: add --fresh`,
        );
      const selection = await withDeletionTarget(
        { action: 'Check it with faults' },
        flags,
        context,
      );
      return { cluster: await openCluster(undefined, selection, context) };
    }
  }
  const request = {
    name: `check-${randomBytes(3).toString('hex')}`,
    workers: options.isDefault ? 1 : 0,
    ...parseOptions(pickOptions(flags)),
  };
  const { spec, runtimeReason: reason } = await resolveSpec({
    caller: 'check',
    request,
    environment,
  }).catch((error: unknown) => {
    throw adaptBootRemedies(error, { hasFile: false });
  });
  const { name, runtime, central, workers, store } = spec;
  // For the default check, validate only the `kill` fault. That check skips partitions on a single-member
  // cluster, so such a cluster must not be rejected here.
  checkBeforeBoot(options.isDefault ? { ...options, faults: ['kill'] } : options, central);
  if (store !== 'etcd') requireFreshBuild();
  if (flags.quiet !== true) {
    const reasonSuffix = reason === '' ? '' : ` (${reason})`;
    printErr(
      context,
      `booting a fresh cluster "${name}" with ${pluralize(central + workers, 'node')} · runtime: ${runtime}${reasonSuffix}\n`,
    );
  }
  const { isDefault, schedule, seed } = options;
  const settings = schedule === undefined ? chooseSettings(seed) : schedule.settings;
  const bootOptions = {
    home,
    environment,
    spec: isDefault ? withSmallSnapshots(spec, settings) : spec,
    isTemporary: true,
  };
  return {
    cluster: await Cluster.up({ ...bootOptions, signal, onProgress }).catch((error: unknown) => {
      throw adaptBootRemedies(error, { spec: bootOptions.spec, hasFile: false });
    }),
    boot: (rerunSignal) => Cluster.up({ ...bootOptions, signal: rerunSignal }),
    settings: isDefault ? settings : undefined,
  };
}

function describeCheck(options: {
  readonly faults: readonly CheckFaultKind[];
  readonly timeMs: number;
}): string {
  const { faults, timeMs } = options;
  const time = `${timeMs / 1_000} s`;
  if (faults.length === 0) return `running the workload for ${time}, without faults`;
  const initialFaults = planInitialFaults(faults, timeMs).map(({ kind }) => kind);
  const intro = `faults on the leader: ${joinWithAnd(initialFaults)}`;
  if (initialFaults.length === faults.length)
    return `${intro}; then random faults, for ${time} in total`;
  const missing = joinWithAnd(faults.slice(initialFaults.length));
  return `${intro}; use --time ${durationForAllKindsMs(faults) / 1_000}s to include ${missing}`;
}

function readFaults(text: string): readonly CheckFaultKind[] {
  if (text === 'none') return [];
  // Accept "cut", the name that `corral status` uses for a partition.
  const names = text.split(',').map((name) => (name === 'cut' ? 'partition' : name));
  return [...new Set(names)].map((name) => readChoice('--faults', name, allCheckFaultKinds));
}
