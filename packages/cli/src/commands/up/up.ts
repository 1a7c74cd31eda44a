// Implements `corral up` and `corral start`, which return once the cluster is running and has
// committed a test write.
import { hasErrorCode, systemClock } from '@corral/kit';
import type { Hint } from '@corral/kit';
import {
  Cluster,
  applyUp,
  chooseRuntime,
  explainSource,
  findNamespaceLimits,
  formatUpCommand,
  isBuildCurrent,
  listOutdatedCode,
  planMove,
  planUp,
  requireStarted,
  resolveSpec,
  withComposeProject,
} from '@corral/cluster';
import type {
  ChosenRuntime,
  ClusterSpec,
  ClusterStatus,
  ResolvedSpec,
  UpChanges,
  UpOptions,
} from '@corral/cluster';
import { parseOptions, pickOptions } from '@corral/cluster/options';
import type { Context } from '../../context/context.js';
import { printOut, printErr } from '../../context/context.js';
import { measureData } from '../../context/data-size.js';
import { formatDataSize } from '../../render/data-size.js';
import { describeTranslation, formatTranslation, listReplicaGroups } from '../../render/compose.js';
import { printObject } from '../../render/objects.js';
import type { ProgressReporter } from '../../render/progress.js';
import { renderStatus } from '../../render/status.js';
import { pluralize } from '../../render/table.js';
import { version } from '../../context/version.js';
import { withTimeout } from '../../options/timeout.js';
import type { TimeoutOptions } from '../../options/timeout.js';
import { readOutputFormat } from '../../options/output-format.js';
import type { CommonOptions, ResultFormat } from '../../options/output-format.js';
import { createProgress } from '../../options/options.js';
import { confirm } from '../../options/confirm.js';
import { attachIfExists, openCluster } from '../../options/select-cluster.js';
import { loadStatusView } from '../../status-view/report.js';
import { buildDevCode } from './dev-code.js';
import { formatPlannedResources } from './node-rules.js';
import { lacksQuorum, readStatusAfterBoot, waitForQuorum } from './quorum.js';
import { selectUpTarget } from './select-file.js';
import { readCloudConfigs } from '../../options/cloud-configs.js';
import {
  formatChanges,
  formatDetails,
  printResult,
  requireNoCloudConfigFailures,
  summarizeChanges,
} from './report.js';
import type { UpTarget } from './select-file.js';

/** By this time, the daemon has usually been started. */
const sourceCheckDelayMs = 200;

/**
 * The flags of `corral up`. The object also holds the cluster options, such as `--central`. They are not
 * declared here, because only `pickOptions` reads them.
 */
export type UpFlags = CommonOptions & {
  readonly config?: string;
  readonly keepOnFailure?: boolean;
  readonly dev?: boolean;
  readonly recreate?: boolean;
  readonly pull?: boolean;
  readonly timeout?: string;
  readonly dryRun?: boolean;
  readonly strict?: boolean;
  readonly yes?: boolean;
  readonly input: boolean;
};

const stoppedAgainMessage = 'The cluster is stopped again; its data is kept';

type StartFlags = CommonOptions & { readonly timeout?: string };

export async function runUp(
  argument: string | undefined,
  flags: UpFlags,
  context: Context,
): Promise<void> {
  // Rejects an invalid format before anything is printed.
  readOutputFormat(flags);
  const target = await selectUpTarget(argument, flags, context);
  const resolved = await resolveFlags(target, flags, context);
  await bringUp(resolved, target.existing, flags, context).catch((error: unknown) => {
    throw explainSource(error, resolved);
  });
}

/**
 * Combines the flags, the cluster file and the existing cluster's plan into a cluster spec. Also prints the
 * banner with Corral's version, the runtime and the cluster name.
 */
async function resolveFlags(
  { name, file, existing }: UpTarget,
  flags: UpFlags,
  context: Context,
): Promise<ResolvedSpec> {
  const kept = flags.recreate === true ? undefined : existing;
  const isRunning = await kept?.isRunning();
  const movedPlan = kept && file && planMove(kept.plan, file.path, isRunning);
  const keptPlan = movedPlan ?? kept?.plan;
  const warnings: string[] = [];
  const request = parseOptions(pickOptions({ ...flags, name }), (texts) =>
    readCloudConfigs(texts, (text) => warnings.push(text), keptPlan?.nodes),
  );
  const resolved = await resolveSpec({
    caller: 'up',
    request,
    file,
    environment: context.environment,
    existing: keptPlan,
    isRunning: movedPlan === undefined && isRunning,
    detectRuntime: flags.dev === true ? () => detectDevRuntime(existing, context) : undefined,
  });
  const { spec, runtimeReason } = resolved;
  const reason = runtimeReason === '' ? '' : ` (${runtimeReason})`;
  if (flags.quiet !== true)
    printErr(
      context,
      `corral ${version()} · runtime: ${spec.runtime}${reason} · cluster "${name}"\n`,
    );
  printWarnings(warnings, context);
  return resolved;
}

async function bringUp(
  resolved: ResolvedSpec,
  existing: Cluster | undefined,
  flags: UpFlags,
  context: Context,
): Promise<void> {
  const { home, environment } = context;
  const { dryRun = false, keepOnFailure = false, quiet = false } = flags;
  using devCode = flags.dev === true ? await buildDevCode(flags, context) : undefined;
  let startedAt = performance.now();
  const spec = { ...(await loadCompose(resolved.spec, flags, context)), devCodeDir: devCode?.dir };
  const options = {
    home,
    environment,
    spec,
    bootDir: context.folder,
    keepOnFailure,
    pull: flags.pull === false ? false : undefined,
  };
  const cluster = new Cluster(home, spec.name);
  const recreate = flags.recreate === true && existing !== undefined;
  const timeout = {
    context,
    timeout: flags.timeout,
    commandName: 'corral up',
    cluster: () => attachIfExists(home, spec.name),
  };
  const plannedChanges = await withTimeout(
    { ...timeout, cleanupMessage: 'Nothing was changed' },
    (signal) => planUp(cluster, { ...options, signal }, { recreate, dryRun }),
  ).catch(async (error: unknown) => {
    // If an option was rejected, warn about nodes that run outdated code. The option may exist only in newer
    // code that has not been deployed yet.
    if (
      !quiet &&
      !recreate &&
      hasErrorCode(error, 'E_CONFIG') &&
      (await existing?.isRunning()) === true
    )
      printWarnings(await listOutdatedCode(home, await cluster.status()), context);
    throw error;
  });
  const format = readOutputFormat(flags);
  if (dryRun) {
    await printDryRun(spec, plannedChanges, recreate ? cluster : undefined, format, context);
    return;
  }
  if (recreate) {
    await confirmAndRemove(cluster, spec, flags, context);
    startedAt = performance.now();
  }
  // Check the sources while the daemon boots the nodes, when this process would only wait.
  const bootsCurrentCode =
    plannedChanges.was === 'absent' &&
    !quiet &&
    systemClock.sleep(sourceCheckDelayMs).then(() => isBuildCurrent());
  const cleanupMessage = describeCleanup(options, plannedChanges);
  const hint: Hint = `cleanup continues in the background; to check on it: corral ls; to retry: ${formatUpCommand(spec)}`;
  context.onLeave({ undoing: cleanupMessage, hint });
  const progress = createProgress(flags, context, `corral up ${spec.name}`);
  const changes = await withTimeout(
    { ...timeout, cleanupMessage, elapsedMs: performance.now() - startedAt },
    (signal) => applyUp(cluster, { ...options, onProgress: progress.on, signal }, plannedChanges),
  ).finally(() => progress.close());
  const hasBooted = changes.was !== 'running';
  const status = await (hasBooted
    ? confirmQuorum(cluster, progress, timeout, startedAt)
    : cluster.status());
  const denial =
    spec.runtime === 'process' && hasBooted && !quiet ? await findNamespaceLimits() : undefined;
  if (denial !== undefined) printWarnings([`${denial.limits}; ${denial.reason}`], context);
  if (!quiet && !(await bootsCurrentCode))
    printWarnings(await listOutdatedCode(home, status), context);
  if (changes.was !== 'absent') requireStarted(cluster.plan, status);
  if (flags.strict === true) requireNoCloudConfigFailures(status);
  if (format !== 'table') {
    await printObject(context, format, status);
    return;
  }
  const seconds = (performance.now() - startedAt) / 1000;
  await printResult(
    { cluster, status, changes, seconds, denialReason: denial?.reason },
    flags,
    context,
  );
}

async function loadCompose(
  spec: ClusterSpec,
  flags: UpFlags,
  context: Context,
): Promise<ClusterSpec> {
  if (spec.compose === undefined) return spec;
  const { dryRun, pull, recreate, timeout } = flags;
  const { home, environment } = context;
  const progress = createProgress(flags, context, 'corral up --compose');
  const options = { home, environment, onProgress: progress.on, dryRun, pull, recreate };
  return withTimeout(
    {
      context,
      timeout,
      commandName: 'corral up',
      cluster: () => undefined,
      cleanupMessage: 'No cluster was changed',
    },
    (signal) => withComposeProject(spec, { ...options, signal }),
  ).finally(() => progress.close());
}

export async function runStart(
  argument: string | undefined,
  flags: StartFlags,
  context: Context,
): Promise<void> {
  const format = readOutputFormat(flags);
  const cluster = await openCluster(argument, flags, context);
  const progress = createProgress(flags, context, `corral start ${cluster.name}`);
  const hint: Hint = `to retry: corral start ${cluster.name}`;
  const startedAt = performance.now();
  const wasRunning = await cluster.isRunning();
  if (!wasRunning) context.onLeave({ undoing: stoppedAgainMessage, hint });
  const timeout = {
    context,
    timeout: flags.timeout,
    commandName: 'corral start',
    cluster: () => cluster,
  };
  await withTimeout({ ...timeout, cleanupMessage: stoppedAgainMessage }, (signal) =>
    cluster.start(progress.on, signal),
  ).finally(() => progress.close());
  const status = await (wasRunning
    ? cluster.status()
    : confirmQuorum(cluster, progress, timeout, startedAt));
  const view = await loadStatusView(cluster, status);
  if (format !== 'table') return printObject(context, format, view.status);
  printOut(
    context,
    flags.quiet === true ? `started ${cluster.name}\n` : renderStatus(view, context),
  );
  if (flags.verbose === true) printOut(context, formatDetails(cluster, view.status, context));
}

/** Returns the status of a cluster that has just booted, once it shows a quorum. */
async function confirmQuorum(
  cluster: Cluster,
  progress: ProgressReporter,
  timeout: Omit<TimeoutOptions, 'cleanupMessage'>,
  startedAt: number,
): Promise<ClusterStatus> {
  const status = await readStatusAfterBoot(cluster);
  if (!lacksQuorum(status)) return status;
  const elapsedMs = performance.now() - startedAt;
  return withTimeout(
    { ...timeout, cleanupMessage: 'The cluster keeps running', elapsedMs },
    (signal) => progress.during('quorum', waitForQuorum(cluster, systemClock, signal)),
  );
}

function printWarnings(texts: readonly string[], context: Context): void {
  for (const text of texts) printErr(context, `  warning  ${text}\n`);
}

/** Describes the state in which `corral up` leaves the cluster after Ctrl-C or a timeout. */
function describeCleanup({ spec, keepOnFailure }: UpOptions, { was }: UpChanges): string {
  if (was === 'running') return 'The cluster keeps running, and may have only some of the changes';
  if (keepOnFailure === true) return 'The cluster is stopped and kept';
  if (was === 'stopped') return stoppedAgainMessage;
  return `"${spec.name}" is removed, with its ${pluralize(spec.central + spec.workers, 'node')}`;
}

/**
 * Chooses the runtime for `corral up --dev`. A recreated cluster keeps its runtime. Edited sources no longer
 * match the node image, so the usual detection could switch the cluster to process nodes.
 */
async function detectDevRuntime(
  replaced: Cluster | undefined,
  { environment }: Context,
): Promise<ChosenRuntime> {
  return replaced === undefined
    ? chooseRuntime(environment, { mayUpdateImage: true })
    : { runtime: replaced.plan.runtime, why: '' };
}

async function printDryRun(
  spec: ClusterSpec,
  changes: UpChanges,
  replaced: Cluster | undefined,
  format: ResultFormat,
  context: Context,
): Promise<void> {
  printWarnings(changes.warnings, context);
  const { action, texts } = summarizeChanges(changes);
  const { resources = {} } = changes;
  const { name, central, workers } = spec;
  const containers = describeTranslation(spec, resources);
  const groups = listReplicaGroups(spec);
  const result = {
    name,
    would: action,
    removes: replaced !== undefined,
    central,
    workers,
    changes: texts,
    subnet: resources.requestedSubnet ?? null,
    mounts: resources.mount ?? [],
    disks: resources.disk ?? [],
    images: resources.loadImage ?? [],
    ports: resources.ports ?? [],
    publish: resources.publish ?? [],
    ...(containers && { containers, groups }),
  };
  if (format !== 'table') return printObject(context, format, result);
  if (replaced !== undefined)
    printOut(context, `would remove ${await describeCluster(replaced, context)}\n`);
  const nodes =
    action === 'boot'
      ? `${pluralize(central, 'central node')} and ${pluralize(workers, 'worker')}`
      : `its ${pluralize(central + workers, 'node')}`;
  printOut(
    context,
    `would ${action} "${name}" with ${containers ? pluralize(workers, 'container') : nodes}\n${formatChanges(texts)}`,
  );
  printOut(context, containers ? formatTranslation(containers) : formatPlannedResources(resources));
  for (const group of groups) printOut(context, `  group  ${group.join(' ')}\n`);
}

async function confirmAndRemove(
  cluster: Cluster,
  spec: ClusterSpec,
  flags: UpFlags,
  context: Context,
): Promise<void> {
  const description = await describeCluster(cluster, context);
  const question = `This removes ${description}. Continue?`;
  await confirm(
    { name: spec.name, question, remedy: formatUpCommand(spec, '--recreate --yes') },
    flags,
    context,
  );
  const { removeOrWarn } = await import('../down.js');
  await removeOrWarn(cluster, context);
  if (flags.quiet !== true) printErr(context, `removed ${description}\n`);
}

async function describeCluster(cluster: Cluster, context: Context): Promise<string> {
  const size = await measureData(context, cluster);
  return `"${cluster.name}": ${pluralize(cluster.plan.nodes.length, 'node')} with ${formatDataSize(size)}`;
}
