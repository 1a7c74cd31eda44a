// The cluster of `corral check run --client`: either one that the command line names, or a temporary one
// that the check boots from a cluster file. Only a temporary cluster is ever replaced or removed.
import { randomBytes } from 'node:crypto';
import { relative, resolve } from 'node:path';
import type { HttpProbe } from '@corral/check/service';
import { Cluster, explainSource, resolveSpec, withComposeProject } from '@corral/cluster';
import {
  addClusterSecrets,
  addSpecSecrets,
  requireComposeDisks,
  requireComposeServices,
  requireFixedPortsUnused,
  withProbedPorts,
} from '@corral/cluster/check';
import { parseOptions, pickOptions, toArguments, withoutHostPort } from '@corral/cluster/options';
import { pluralize, shellQuote } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import { openCluster } from '../../options/select-cluster.js';
import { UsageError } from '../../render/error.js';
import { selectClusterFile } from '../up/select-file.js';
import { adaptBootRemedies } from './boot-remedies.js';
import type { CheckFlags, CheckOutput } from './target.js';

export interface ServiceHost extends AsyncDisposable {
  readonly cluster: Cluster;
  /** The options that select the same cluster, or boot an equal one. */
  readonly arguments: readonly string[];
  /** The value of `--config`, or of the first `--compose`, in `arguments`. */
  readonly clusterFile?: string | undefined;
  /** Replaces `cluster` with a new one. Undefined for a cluster that the check did not boot. */
  readonly recreate?: (signal: AbortSignal) => Promise<void>;
}

type HostOutput = {
  readonly progress: Pick<CheckOutput['progress'], 'on'>;
  readonly redactor: CheckOutput['redactor'];
};

/** Does everything that must precede the start of the client, and returns a function that boots the cluster if needed. */
export async function prepareServiceHost(
  flags: CheckFlags,
  probes: readonly HttpProbe[],
  context: Context,
  output: HostOutput,
): Promise<() => Promise<ServiceHost>> {
  if (flags.name === undefined || flags.fresh === true)
    return prepareBoot(flags, probes, context, output);
  const bootOptions = [
    ...Object.keys(pickOptions(flags)),
    ...(flags.config === undefined ? [] : ['config']),
    ...(flags.keepPorts === undefined ? [] : ['keep-ports']),
  ];
  const bootOption = bootOptions.find((flag) => flag !== 'name');
  if (bootOption !== undefined)
    throw new UsageError(
      `--${bootOption} applies only to a cluster that the check boots: remove the cluster's name`,
    );
  const cluster = await openCluster(undefined, flags, context);
  addClusterSecrets(output.redactor, cluster.plan);
  return () => {
    context.onLeave({
      undoing: 'Healing the faults and saving the history',
      hint: `the faults heal automatically; to heal them now: corral fault heal --all -n ${cluster.name}`,
    });
    return Promise.resolve({
      cluster,
      arguments: [`-n ${cluster.name}`],
      [Symbol.asyncDispose]: () => Promise.resolve(),
    });
  };
}

async function prepareBoot(
  flags: CheckFlags,
  probes: readonly HttpProbe[],
  context: Context,
  { progress: { on: onProgress }, redactor }: HostOutput,
): Promise<() => Promise<ServiceHost>> {
  const { home, environment } = context;
  const rejectBoot = (error: unknown): never => {
    throw adaptBootRemedies(error, { hasFile: true });
  };
  const file = await selectClusterFile(undefined, flags, context).catch(rejectBoot);
  if (file === undefined && flags.compose === undefined) {
    throw new UsageError(
      `${probes.length === 0 ? '--client' : '--probe'} needs a cluster that runs your service, but this directory has no corral.yaml: add --compose FILE or --config FILE, or name a running cluster`,
    );
  }
  const request = {
    name: `check-${randomBytes(3).toString('hex')}`,
    ...parseOptions(pickOptions(flags)),
  };
  const resolved = await resolveSpec({ caller: 'check', request, file, environment }).catch(
    rejectBoot,
  );
  const fullSpec = await withComposeProject(resolved.spec, {
    environment,
    signal: context.signal,
    onProgress,
    redactor,
  }).catch(rejectBoot);
  requireComposeServices(fullSpec, flags.unit);
  requireComposeDisks(fullSpec, { faults: flags.faults?.split(','), schedule: flags.schedule });
  addSpecSecrets(redactor, fullSpec);
  // Drop the fixed host ports, so that several checks can run at once. The client is given the addresses.
  const rules = flags.keepPorts === true ? undefined : fullSpec.publish;
  const publish = rules && [...new Set(rules.map(withoutHostPort))];
  // A probe follows no redirect, so it reaches only the temporary cluster.
  const guardedRules = probes.length === 0 ? (fullSpec.publish ?? []) : [];
  await requireFixedPortsUnused(guardedRules);
  const spec = withProbedPorts({ ...fullSpec, ...(publish && { publish }) }, probes);
  const { name, runtime, central, workers } = spec;
  return async () => {
    if (flags.quiet !== true)
      printErr(
        context,
        `booting a temporary cluster "${name}" with ${pluralize(workers + (spec.compose === undefined ? central : 0), 'node')} · runtime: ${runtime}\n`,
      );
    const bootOptions = { home, environment, spec, isTemporary: true };
    let cluster = await Cluster.up({ ...bootOptions, signal: context.signal, onProgress }).catch(
      (error: unknown) => {
        throw explainSource(
          adaptBootRemedies(error, { spec, hasFile: file !== undefined }),
          resolved,
        );
      },
    );
    context.onLeave({
      undoing: `Saving the results, then removing "${name}"`,
      hint: 'the cluster removes itself; to check on it: corral ls',
    });
    // A relative path also works in another checkout.
    const toRelative = (path: string): string =>
      relative(context.folder, resolve(context.folder, path));
    const clusterFile = flags.config && toRelative(flags.config);
    const compose = flags.compose?.map(toRelative);
    return {
      clusterFile: clusterFile ?? compose?.[0],
      get cluster() {
        return cluster;
      },
      arguments: [
        ...(clusterFile === undefined ? [] : [`--config ${shellQuote(clusterFile)}`]),
        ...(flags.keepPorts === true ? ['--keep-ports'] : []),
        ...toArguments(pickOptions({ ...flags, name: undefined, runtime, compose })),
      ],
      async recreate(signal) {
        await cluster.down();
        await requireFixedPortsUnused(guardedRules);
        cluster = await Cluster.up({ ...bootOptions, signal });
      },
      // With `--repeat`, the next run boots a cluster with another name.
      [Symbol.asyncDispose]: () => cluster.down().finally(() => context.onLeave(undefined)),
    };
  };
}
