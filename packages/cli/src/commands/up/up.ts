// Implements `corral up` and `corral start`, which return once the cluster is running and has
// committed a test write.
import { ClusterError } from '@corral/kit';
import type { Hint, Remedy } from '@corral/kit';
import {
  Cluster,
  architectures,
  chooseRuntime,
  describeData,
  describeAlarms,
  enableV3Command,
  nameFlag,
  notEnding,
  recoverClusters,
  servesV3,
  slowOf,
  toleranceOf,
  upCommand,
  urlsForClients,
} from '@corral/cluster';
import type { ChosenRuntime, ClusterPlan, ClusterSpec, ClusterStatus } from '@corral/cluster';
import type { Context } from '../../context/context.js';
import { show, tell } from '../../context/context.js';
import { newExceptions, proxyIn } from '../../context/proxies.js';
import { folderBytes } from '../../context/disk.js';
import { printObject } from '../../render/objects.js';
import { renderStatus } from '../../render/status.js';
import { pluralize, size } from '../../render/table.js';
import { unitProblems } from '../../render/unit-problems.js';
import { version } from '../../context/version.js';
import { bounded } from '../../options/bounded.js';
import { outputForm } from '../../options/forms.js';
import type { CommonOptions, ResultForm } from '../../options/forms.js';
import { clusterName, openCluster, progressOf } from '../../options/options.js';
import { viewOf } from '../../view/report.js';
import { leftInside } from '../reset.js';
import { isMachineWithEngine } from '../etcdctl/etcdctl.js';
import { askedRuntime } from '../../options/runtime.js';
import { readSpec } from './up-spec.js';
import type { SpecFlags } from './up-spec.js';

export type UpFlags = CommonOptions &
  SpecFlags & {
    readonly runtime?: string;
    readonly keepOnFailure?: boolean;
    readonly recreate?: boolean;
    readonly pull?: boolean;
    readonly timeout?: string;
    readonly dryRun?: boolean;
    readonly strict?: boolean;
    readonly yes?: boolean;
    readonly input: boolean;
  };

const stoppedAgain = 'The cluster is stopped again; its data is kept';

type StartFlags = CommonOptions & { readonly timeout?: string };

export async function runUp(
  argument: string | undefined,
  flags: UpFlags,
  context: Context,
): Promise<void> {
  const form = outputForm(flags);
  const asked = askedRuntime(flags.runtime, context);
  const name = clusterName(argument, flags, context);
  await notEnding(context.home, name);
  if (!Cluster.list(context.home).includes(name)) {
    await recoverClusters(context.home, context.environment);
  }
  const there = attachIfThere(context.home, name);
  const replaced = flags.recreate === true ? there : undefined;
  const kept = replaced === undefined ? there?.plan : undefined;
  const wanted = readSpec(name, flags, kept);
  const { runtime, why } = await runtimeOf(wanted, asked, kept, context);
  if (flags.quiet !== true) {
    const because = why === '' ? '' : ` (${why})`;
    tell(context, `corral ${version()} · runtime: ${runtime}${because} · cluster "${name}"\n`);
  }
  const spec = { ...wanted, runtime };
  if (replaced !== undefined) await Cluster.check(context.home, spec, context.environment);
  if (flags.dryRun === true) {
    await sayWhatWould(spec, there, replaced, form, context);
    return;
  }
  if (replaced !== undefined) await remove(replaced, spec, flags, context);
  const begun = performance.now();
  const { cluster, was } = await boot(spec, kept !== undefined, flags, context);
  // Nodes report their units while they start. Querying the units later requires running a program
  // in each container.
  const isTold = was !== 'running' || runtime === 'process';
  const units = form !== 'table' || flags.verbose === true || flags.strict === true || isTold;
  const status = await cluster.status({ units, asTold: was !== 'running' });
  if (flags.strict === true) refuseFailedParts(status);
  if (form !== 'table') return printObject(context, form, status);
  const seconds = ((performance.now() - begun) / 1000).toFixed(1);
  const done = { absent: 'Ready in', stopped: 'Started in', running: 'Unchanged,' }[was];
  show(context, `${done} ${seconds} s. ${verdict(status)}\n`);
  if (was !== 'absent') show(context, await leftInside(cluster, status));
  if (flags.quiet !== true) {
    show(context, [...unitProblems(status), hints(cluster, status, context)].join('\n'));
  }
  if (flags.verbose === true) show(context, facts(cluster, status, context));
}

export async function runStart(
  argument: string | undefined,
  flags: StartFlags,
  context: Context,
): Promise<void> {
  const form = outputForm(flags);
  const cluster = await openCluster(argument, flags, context);
  const progress = progressOf(flags, context, `corral start ${cluster.name}`);
  const hint: Hint = `to retry: corral start ${cluster.name}`;
  context.onLeave({ undoing: stoppedAgain, hint });
  await bounded(
    {
      context,
      timeout: flags.timeout,
      what: 'corral start',
      undoing: stoppedAgain,
      cluster: () => cluster,
    },
    (signal) => cluster.start(progress.on, signal),
  ).finally(() => progress.close());
  const view = await viewOf(cluster, await cluster.status({ asTold: true }));
  if (form !== 'table') return printObject(context, form, view.status);
  show(context, flags.quiet === true ? `started ${cluster.name}\n` : renderStatus(view, context));
  if (flags.verbose === true) show(context, facts(cluster, view.status, context));
}

/** Creates or starts the cluster, and undoes the work if it is interrupted or times out. */
async function boot(
  spec: ClusterSpec,
  isKept: boolean,
  flags: UpFlags,
  context: Context,
): ReturnType<typeof Cluster.ensure> {
  const { name } = spec;
  const keepOnFailure = flags.keepOnFailure === true;
  const undoing = keepOnFailure
    ? 'The cluster is stopped and kept'
    : isKept
      ? stoppedAgain
      : `"${name}" is removed, with its ${pluralize(spec.central + spec.workers, 'node')}`;
  const progress = progressOf(flags, context, `corral up ${name}`);
  const hint: Hint = `cleanup continues in the background; to check on it: corral ls; to retry: ${upCommand(spec)}`;
  context.onLeave({ undoing, hint });
  return bounded(
    {
      context,
      timeout: flags.timeout,
      what: 'corral up',
      undoing,
      cluster: () => attachIfThere(context.home, name),
    },
    (signal) =>
      Cluster.ensure({
        home: context.home,
        spec,
        onProgress: progress.on,
        signal,
        keepOnFailure,
        pull: flags.pull === false ? false : undefined,
        environment: context.environment,
      }),
  ).finally(() => progress.close());
}

/**
 * Chooses the runtime. In order of precedence: the requested one, the one that the preset requires,
 * that of the existing cluster, and the best one available.
 */
async function runtimeOf(
  { preset = 'plain' }: ClusterSpec,
  asked: ReturnType<typeof askedRuntime>,
  there: ClusterPlan | undefined,
  { environment }: Context,
): Promise<ChosenRuntime> {
  if (asked !== 'auto') return { runtime: asked, why: '' };
  const needed = architectures[preset].runtime;
  if (needed !== undefined)
    return { runtime: needed, why: `--preset ${preset} requires containers` };
  return there === undefined ? chooseRuntime(environment) : { runtime: there.runtime, why: '' };
}

/** Prints what `up` would do. Throws the same validation errors as a real `up`. */
async function sayWhatWould(
  spec: ClusterSpec,
  there: Cluster | undefined,
  replaced: Cluster | undefined,
  form: ResultForm,
  context: Context,
): Promise<void> {
  const boots = there === undefined || replaced !== undefined;
  const { home, environment } = context;
  const warnings = boots ? await Cluster.check(home, spec, environment) : [];
  if (!boots) await there.checkSame(spec);
  for (const { text } of warnings) tell(context, `  warning  ${text}\n`);
  const runs = boots ? false : await there.isRunning();
  const would = boots ? 'boot' : runs ? 'leave' : 'start';
  if (form !== 'table') {
    const { name, central, workers } = spec;
    const what = { name, would, removes: replaced !== undefined, central, workers };
    await printObject(context, form, what);
    return;
  }
  if (replaced !== undefined) show(context, `would remove ${await describe(replaced)}\n`);
  const nodes = `${pluralize(spec.central, 'central node')} and ${pluralize(spec.workers, 'worker')}`;
  show(
    context,
    boots
      ? `would boot "${spec.name}" with ${nodes}\n`
      : `would ${would} "${spec.name}" with its ${pluralize(spec.central + spec.workers, 'node')}\n`,
  );
}

/**
 * Removes the cluster, after asking for confirmation if the session is interactive. Throws
 * ClusterError E_FAILED if the user declines.
 */
async function remove(
  cluster: Cluster,
  spec: ClusterSpec,
  flags: UpFlags,
  context: Context,
): Promise<void> {
  const what = await describe(cluster);
  const ask = flags.yes === true || !flags.input ? undefined : context.ask;
  if (ask !== undefined) {
    const answer = await ask(`This removes ${what}. Continue? [y/N] `);
    if (!/^y(es)?$/i.test(answer.trim())) {
      throw new ClusterError('E_FAILED', `not confirmed: "${cluster.name}" was not changed`, {
        remedies: [upCommand(spec, '--recreate --yes')],
      });
    }
  }
  await cluster.down();
  if (flags.quiet !== true) tell(context, `removed ${what}\n`);
}

async function describe(cluster: Cluster): Promise<string> {
  const bytes = await folderBytes(cluster.folder);
  return `"${cluster.name}": ${pluralize(cluster.plan.nodes.length, 'node')} with ${size(bytes)} of data`;
}

function attachIfThere(home: string, name: string): Cluster | undefined {
  return Cluster.list(home).includes(name) ? Cluster.attach(home, name) : undefined;
}

function verdict(status: ClusterStatus): string {
  const alarms = describeAlarms(status);
  if (alarms.length > 0) return `State: ${status.state}; ${alarms.join('; ')}.`;
  const slow = slowOf(status);
  if (slow.length > 0) return `State: ${status.state}; slow to respond: ${slow.join(' ')}.`;
  const but = failures(status);
  return status.state === 'healthy'
    ? `Healthy: ${toleranceOf(status)}${but}.`
    : `State: ${status.state}${but}.`;
}

/** Lists the parts of the cloud-configs that failed, each with its node and the reason. */
function failedParts({ nodes }: ClusterStatus): readonly string[] {
  return nodes
    .filter(({ state }) => state === 'running')
    .flatMap(({ name, units, warnings = [] }) =>
      [
        ...units.flatMap((unit) =>
          unit.state === 'failed' ? `${unit.name}: ${unit.reason ?? 'failed'}` : [],
        ),
        ...warnings,
      ].map((text) => `${name}  ${text}`),
    );
}

/** Throws ClusterError E_CLOUD_CONFIG if any part of a cloud-config failed. */
function refuseFailedParts(status: ClusterStatus): void {
  const failed = failedParts(status);
  if (failed.length === 0) return;
  const lines = failed.map((part) => `\n  ${part}`).join('');
  const message = `"${status.name}" is running, but ${pluralize(failed.length, 'part')} of the cloud-configs failed:${lines}`;
  throw new ClusterError('E_CLOUD_CONFIG', message, {
    remedies: [`corral status${nameFlag(status.name)}`],
  });
}

/** Gives only the number of failed parts, because the reasons are printed below the headline. */
function failures(status: ClusterStatus): string {
  const failed = failedParts(status);
  return failed.length === 0
    ? ''
    : `, but ${pluralize(failed.length, 'part')} of its cloud-configs failed`;
}

function hints(cluster: Cluster, status: ClusterStatus, { environment }: Context): string {
  const n = nameFlag(status.name);
  const urls = status.nodes
    .filter((node) => node.role === 'central')
    .map((node) => urlsForClients(node)[0] ?? '')
    .join(',');
  const use: Remedy = isMachineWithEngine(cluster)
    ? `eval "$(corral env${n})" && docker ps`
    : `corral fault kill leader${n}`;
  const page = cluster.pageUrl;
  const { etcd } = cluster.plan;
  const hasV3 = servesV3(cluster.plan);
  const hidden = newExceptions(environment, cluster.plan).length > 0;
  const write = hasV3 ? 'put hello world' : 'set /hello world';
  return (
    `  store  ${urls}\n` +
    (status.ports ?? [])
      .map((port) => `  port   localhost:${port} forwards to a live member\n`)
      .join('') +
    (etcd === undefined ? '' : `  etcd   ${etcd.version}, ${etcd.file}\n`) +
    (status.data === undefined ? '' : `  data   ${describeData(status.data)}\n`) +
    (hasV3 ? '' : `  api    v2 only; to add the v3 API: ${enableV3Command(status.name)}\n`) +
    (page === undefined ? '' : `  ui     ${page}\n`) +
    `  next   corral etcdctl${n} ${write}     ${use}     corral status${n}\n` +
    `  env    eval "$(corral env${n})"  # configures etcdctl and your own clients\n` +
    (hidden
      ? `  proxy  ${proxyIn(environment) ?? ''} is set, and no_proxy does not list the nodes; corral env adds them\n`
      : '')
  );
}

function facts(cluster: Cluster, status: ClusterStatus, context: Context): string {
  const nodes = status.nodes.map((node) => {
    const { logPlace } = cluster.access(node, context.environment);
    return `  ${node.name}  ${node.address}  pid ${node.pid ?? '-'}  ${logPlace}\n`;
  });
  return `  state  ${cluster.folder}\n${nodes.join('')}`;
}
