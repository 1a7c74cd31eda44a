// The cluster of `corral check run --client`: either one that the command line names, or a temporary one
// that the check boots from a cluster file. Only a temporary cluster is ever reset or removed.
import { randomBytes } from 'node:crypto';
import type { CheckedService, DisposableService } from '@corral/check/internal/service';
import { Cluster } from '@corral/cluster';
import type { Progress } from '@corral/cluster';
import { explainSource, resolveSpec } from '@corral/cluster/internal';
import { openService } from '@corral/cluster/internal/check';
import {
  parseOptions,
  pickOptions,
  toArguments,
  withoutHostPort,
} from '@corral/cluster/internal/options';
import { pluralize, shellQuote } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import { openCluster } from '../../options/select-cluster.js';
import { UsageError } from '../../render/error.js';
import { selectClusterFile } from '../up/select-file.js';
import type { CheckFlags } from './target.js';

export interface ServiceHost extends AsyncDisposable {
  readonly cluster: Cluster;
  /** The options that select the same cluster, or boot an equal one. */
  readonly arguments: readonly string[];
  /** Undefined for a cluster that the check did not boot. */
  readonly toDisposable?: (
    layout: CheckedService['layout'],
    recoveryMs: number | undefined,
  ) => DisposableService;
}

export async function openServiceHost(
  flags: CheckFlags,
  context: Context,
  onProgress: (progress: Progress) => void,
): Promise<ServiceHost> {
  if (flags.name === undefined || flags.fresh === true) return bootHost(flags, context, onProgress);
  const bootOptions = [
    ...Object.keys(pickOptions(flags)),
    ...(flags.config === undefined ? [] : ['config']),
  ];
  const bootOption = bootOptions.find((flag) => flag !== 'name');
  if (bootOption !== undefined)
    throw new UsageError(
      `--${bootOption} applies only to a cluster that the check boots: remove the cluster's name`,
    );
  const cluster = await openCluster(undefined, flags, context);
  context.onLeave({
    undoing: 'Healing the faults and saving the history',
    hint: `the faults heal automatically; to heal them now: corral fault heal --all -n ${cluster.name}`,
  });
  return {
    cluster,
    arguments: [`-n ${cluster.name}`],
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}

async function bootHost(
  flags: CheckFlags,
  context: Context,
  onProgress: (progress: Progress) => void,
): Promise<ServiceHost> {
  const { home, environment } = context;
  const file = await selectClusterFile(undefined, flags, context);
  if (file === undefined) {
    throw new UsageError(
      '--client needs a cluster that runs your service, but this directory has no corral.yaml: add --config FILE, or name a running cluster',
    );
  }
  const request = {
    name: `check-${randomBytes(3).toString('hex')}`,
    ...parseOptions(pickOptions(flags)),
  };
  const resolved = await resolveSpec({ caller: 'check', request, file, environment });
  // Drop the fixed host ports of the cluster file, because the project's own cluster may be using them. The
  // client does not need fixed ports, since it is given the addresses.
  const publish = resolved.spec.publish?.map(withoutHostPort);
  const spec = { ...resolved.spec, ...(publish && { publish }) };
  const { name, runtime, central, workers } = spec;
  if (flags.quiet !== true)
    printErr(
      context,
      `booting a temporary cluster "${name}" with ${pluralize(central + workers, 'node')} · runtime: ${runtime}\n`,
    );
  const bootOptions = { home, environment, spec, isTemporary: true };
  let cluster = await Cluster.up({ ...bootOptions, signal: context.signal, onProgress }).catch(
    (error: unknown) => {
      throw explainSource(error, resolved);
    },
  );
  context.onLeave({
    undoing: `Saving the results, then removing "${name}"`,
    hint: 'the cluster removes itself; to check on it: corral ls',
  });
  return {
    get cluster() {
      return cluster;
    },
    arguments: [
      ...(flags.config === undefined ? [] : [`--config ${shellQuote(flags.config)}`]),
      ...toArguments(pickOptions({ ...flags, name: undefined, runtime })),
    ],
    toDisposable: ({ unit, targets, diskTargets }, recoveryMs) => ({
      async reset(signal) {
        if (diskTargets.length < targets.length) return undefined;
        await cluster.reset();
        return openService(cluster, { unit, recoveryMs, signal });
      },
      async recreate(signal) {
        await cluster.down();
        cluster = await Cluster.up({ ...bootOptions, signal });
        return openService(cluster, { unit, recoveryMs, signal });
      },
    }),
    [Symbol.asyncDispose]: () => cluster.down(),
  };
}
