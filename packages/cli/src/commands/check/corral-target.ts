// Checks a Corral cluster, either an existing one or one that is booted for the check.
import { randomBytes } from 'node:crypto';
import type { Remedy } from '@corral/kit';
import { Cluster, recoverClusters } from '@corral/cluster';
import {
  checkBeforeBoot,
  defaultWorkloads,
  planInitialFaults,
  identifyCodeUnderTest,
  requireFreshBuild,
  runCheck,
  durationForAllKindsMs,
  writeLogs,
} from '@corral/cluster/check';
import type { CheckFaultKind } from '@corral/cluster/check';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import { version } from '../../context/version.js';
import { UsageError } from '../../render/error.js';
import type { ProgressReporter } from '../../render/progress.js';
import { pluralize } from '../../render/table.js';
import {
  listSelectableClusters,
  readFailover,
  readChoice,
  openCluster,
  readStore,
  readInteger,
} from '../../options/options.js';
import { resolveRuntime } from '../../options/runtime.js';
import { joinWithAnd, formatSharedOptions } from './target.js';
import type { CheckParams, CheckFlags, CheckTarget } from './target.js';
import { allCheckFaultKinds } from '@corral/trials/faults';

type FaultCheckParams = CheckParams & {
  readonly faults: readonly CheckFaultKind[];
  readonly loseQuorum: boolean;
};

const externalOnlyOptions = ['nemesis', 'prefix', 'cacert', 'cert', 'key', 'user'] as const;

export async function createCorralTarget(
  commonParams: CheckParams,
  flags: CheckFlags,
  context: Context,
  progress: ProgressReporter,
): Promise<CheckTarget> {
  const { signal, environment } = context;
  const misplacedOption = externalOnlyOptions.find((option) => flags[option] !== undefined);
  if (misplacedOption !== undefined) {
    throw new UsageError(
      `--${misplacedOption} applies only to an external cluster: add --endpoints URL,URL`,
    );
  }
  const faults = readFaults(flags.faults ?? 'kill,partition,pause');
  const params = { ...commonParams, faults, loseQuorum: flags.loseQuorum === true };
  const { cluster, isFresh } = await openOrBootCluster(params, flags, context, progress.on);
  const api = params.api ?? (cluster.plan.etcd === undefined ? 'v2' : 'v3');
  const workload = params.workload ?? defaultWorkloads(api);
  return {
    async run() {
      context.onLeave({
        undoing: `Healing the faults and checking the history${isFresh ? `, then removing "${cluster.name}"` : ''}`,
        hint: isFresh
          ? 'the cluster removes itself; to check on it: corral ls'
          : `the faults heal automatically; to heal them now: corral fault heal --all -n ${cluster.name}`,
      });
      const code = await identifyCodeUnderTest(await cluster.status({ units: false }));
      const options = { ...params, workload, onProgress: progress.on, signal };
      const run = await runCheck(cluster, options, () => {
        if (flags.quiet !== true)
          printErr(context, `seed ${params.seed}\n${describeCheck(params)}\n`);
      });
      const reproduceCommand = [
        `corral check run --workload ${workload.join(',')} --faults ${faults.join(',') || 'none'}` satisfies Remedy,
        ...formatSharedOptions(params, flags.time),
        ...(params.loseQuorum ? ['--lose-quorum'] : []),
        ...(params.api === undefined ? [] : [`--api ${params.api}`]),
        isFresh
          ? `--fresh --central ${flags.central ?? '3'} --runtime ${cluster.plan.runtime}${formatOption(flags, 'store')}${formatOption(flags, 'failover')}`
          : `-n ${cluster.name}`,
      ].join(' ');
      const skippedFaults = faults.filter((kind) => run.faults[kind] === undefined);
      const testedCode = [`corral ${version()}`, ...(code === undefined ? [] : [code])].join(', ');
      return { ...run, workload, reproduceCommand, skippedFaults, code: testedCode };
    },
    writeLogs: (dir) => writeLogs(dir, cluster, environment),
    async close() {
      if (isFresh) await cluster.down();
    },
  };
}

function formatOption(flags: CheckFlags, option: 'store' | 'failover'): string {
  const value = flags[option];
  return value === undefined ? '' : ` --${option} ${value}`;
}

/** Boots a new cluster with `--fresh`, or if none is named and none can be selected. */
async function openOrBootCluster(
  options: FaultCheckParams,
  flags: CheckFlags,
  context: Context,
  onProgress: ProgressReporter['on'],
): Promise<{ readonly cluster: Cluster; readonly isFresh: boolean }> {
  const { home, environment, signal } = context;
  const isNamed = (flags.name ?? environment['CORRAL_NAME'] ?? '') !== '';
  if (flags.fresh !== true) {
    if (!isNamed && listSelectableClusters(context).length === 0)
      await recoverClusters(home, environment);
    if (isNamed || listSelectableClusters(context).length > 0) {
      const bootOption = (['central', 'runtime', 'store', 'failover'] as const).find(
        (option) => flags[option] !== undefined,
      );
      if (bootOption !== undefined)
        throw new UsageError(
          `--${bootOption} applies only to a cluster that the check boots: add --fresh`,
        );
      return { cluster: await openCluster(undefined, flags, context), isFresh: false };
    }
  }
  const central = readInteger('--central', flags.central ?? '3');
  checkBeforeBoot(options, central);
  const store = readStore(flags.store);
  if (store !== 'etcd') requireFreshBuild();
  const { runtime, why: reason } = await resolveRuntime(flags.runtime, context);
  const name = flags.name ?? `check-${randomBytes(3).toString('hex')}`;
  if (flags.quiet !== true) {
    const reasonSuffix = reason === '' ? '' : ` (${reason})`;
    printErr(
      context,
      `booting a fresh cluster "${name}" with ${pluralize(central, 'node')} · runtime: ${runtime}${reasonSuffix}\n`,
    );
  }
  const spec = {
    name,
    runtime,
    store,
    failover: readFailover(flags.failover),
    central,
    workers: 0,
    cloudConfigs: {},
    ignoreUnknown: false,
  };
  return {
    cluster: await Cluster.up({ home, environment, signal, spec, onProgress, isTemporary: true }),
    isFresh: true,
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
