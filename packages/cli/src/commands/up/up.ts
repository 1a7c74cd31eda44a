// Implements `corral up` and `corral start`, which return once the cluster is running and has
// committed a test write.
import { isDeepStrictEqual } from 'node:util';
import { ClusterError, hasErrorCode } from '@corral/kit';
import type { Hint, Remedy } from '@corral/kit';
import {
  Cluster,
  chooseRuntime,
  describeData,
  describeWriteProblems,
  membersOf,
  enableV3Command,
  nameFlag,
  waitForPendingShutdown,
  recoverClusters,
  reportDisks,
  servesV3,
  listSlowNodes,
  describeTolerance,
  formatUpCommand,
  urlsForClients,
} from '@corral/cluster';
import {
  editUpCommands,
  explainSource,
  findChangedSettings,
  listValues,
  findNamespaceLimits,
  isBuildCurrent,
  listOutdatedCode,
  summarizeProblems,
  noProxyChanges,
  findProxyVariable,
  withAddedRules,
  resolveSpec,
} from '@corral/cluster/internal';
import type { ClusterFile } from '@corral/cluster/internal';
import type { ChosenRuntime, ClusterSpec, ClusterStatus } from '@corral/cluster';
import { parseOptions, pickOptions } from '@corral/cluster/internal/options';
import type { Context } from '../../context/context.js';
import { printOut, printErr } from '../../context/context.js';
import { diskUsage } from '../../context/disk-usage.js';
import { printObject } from '../../render/objects.js';
import { renderStatus } from '../../render/status.js';
import { pluralize, formatBytes } from '../../render/table.js';
import { formatServiceProblems, formatUnitProblems } from '../../render/unit-problems.js';
import { version } from '../../context/version.js';
import { withTimeout } from '../../options/timeout.js';
import { readOutputFormat } from '../../options/output-format.js';
import type { CommonOptions, ResultFormat } from '../../options/output-format.js';
import { createProgress } from '../../options/options.js';
import { resolveClusterName, openCluster } from '../../options/select-cluster.js';
import { loadStatusView } from '../../status-view/report.js';
import { describeExistingState } from '../reset.js';
import { isSingleDockerNode } from '../etcdctl/etcdctl.js';
import { buildDevCode } from './dev-code.js';
import { formatMountsAndPorts } from './node-rules.js';
import { requireCreatedFrom, selectClusterFile } from './select-file.js';
import { readCloudConfigs } from '../../options/cloud-configs.js';

/** Also holds the cluster options, which only `pickOptions` reads. */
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

type UpAction = 'boot' | 'start' | 'reconfigure' | 'leave';

type StartFlags = CommonOptions & { readonly timeout?: string };

export async function runUp(
  argument: string | undefined,
  flags: UpFlags,
  context: Context,
): Promise<void> {
  const file = await selectClusterFile(argument ?? flags.name, flags, context);
  if (file === undefined) return bringUp(argument, flags, context);
  const name = argument ?? flags.name ?? listValues(file, 'name')?.[0];
  return bringUp(name, flags, context, file);
}

async function bringUp(
  argument: string | undefined,
  flags: UpFlags,
  context: Context,
  file?: ClusterFile,
): Promise<void> {
  const format = readOutputFormat(flags);
  const name = resolveClusterName(argument, flags, context);
  await waitForPendingShutdown(context.home, name);
  if (!Cluster.list(context.home).includes(name)) {
    await recoverClusters(context.home, context.environment);
  }
  const existing = attachIfExists(context.home, name);
  if (existing !== undefined && file !== undefined && flags.config === undefined)
    requireCreatedFrom(file, existing.plan);
  const replaced = flags.recreate === true ? existing : undefined;
  const keptPlan = replaced === undefined ? existing?.plan : undefined;
  const flagWarnings: string[] = [];
  const request = parseOptions(pickOptions({ ...flags, name }), (texts) =>
    readCloudConfigs(texts, (text) => flagWarnings.push(text), keptPlan?.nodes),
  );
  const { environment } = context;
  const resolved = await resolveSpec({
    caller: 'up',
    request,
    file,
    environment,
    existing: keptPlan,
    detectRuntime: flags.dev === true ? () => detectDevRuntime(existing, context) : undefined,
  });
  const { spec: requestedSpec, sources, runtimeReason: reason } = resolved;
  const rethrow = (error: unknown): never => {
    throw explainSource(error, resolved);
  };
  const { runtime = 'process' } = requestedSpec;
  if (flags.quiet !== true) printErr(context, formatBanner(name, { runtime, why: reason }));
  for (const text of flagWarnings) printErr(context, `  warning  ${text}\n`);
  using devCode = flags.dev === true ? await buildDevCode(flags, context) : undefined;
  // Repeating the stored settings of a running cluster could undo those of a concurrent command.
  const isRunning =
    existing !== undefined && replaced === undefined && (await existing.isRunning());
  const set = isRunning
    ? Object.fromEntries(
        Object.entries(requestedSpec.set ?? {}).filter(
          ([key]) => sources.get(`set ${key}`) !== 'cluster',
        ),
      )
    : requestedSpec.set;
  const spec = {
    ...requestedSpec,
    set,
    runtime,
    devCodeDir: devCode?.dir,
    clusterFile: file?.path,
  };
  if (replaced !== undefined) await checkReplacement(spec, context).catch(rethrow);
  if (flags.dryRun === true) {
    await printDryRun(spec, existing, replaced, format, context).catch(rethrow);
    return;
  }
  if (replaced !== undefined) await confirmAndRemove(replaced, spec, flags, context);
  const startedAt = performance.now();
  const action = await predictAction(spec, keptPlan && existing);
  const bootsCurrentCode = action === 'boot' && flags.quiet !== true && isBuildCurrent();
  const { cluster, was: previousState } = await boot(spec, action, flags, context).catch(
    async (error: unknown) => {
      // The rejected option may exist only in code that is not deployed yet.
      if (isRunning && hasErrorCode(error, 'E_CONFIG'))
        await warnOfOutdatedCode(await existing.status(), flags, context);
      return rethrow(error);
    },
  );
  // Nodes report their units as they boot, so right after a boot the unit status costs nothing.
  const status = await cluster.status({ asTold: previousState !== 'running' });
  const reportsLimits =
    runtime === 'process' && previousState !== 'running' && flags.quiet !== true;
  const denial = reportsLimits ? await findNamespaceLimits() : undefined;
  if (denial !== undefined) printErr(context, `  warning  ${denial.limits}; ${denial.reason}\n`);
  if (!(await bootsCurrentCode)) await warnOfOutdatedCode(status, flags, context);
  if (flags.strict === true) requireNoCloudConfigFailures(status);
  if (format !== 'table') {
    await printObject(context, format, status);
    return;
  }
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
  const headline = {
    absent: 'Ready in',
    stopped: 'Started in',
    running: action === 'reconfigure' ? 'Reconfigured in' : 'Unchanged,',
  }[previousState];
  printOut(context, `${headline} ${seconds} s. ${describeHealth(status)}\n`);
  for (const { remedy } of reportDisks(status.nodes)) printOut(context, `  fix    ${remedy}\n`);
  if (previousState !== 'absent' && action !== 'reconfigure')
    printOut(context, await describeExistingState(cluster, status));
  if (flags.quiet !== true) {
    // The notes of the status and each skipped unit would repeat the warning.
    const problems =
      denial === undefined
        ? formatUnitProblems(status)
        : formatUnitProblems({ nodes: status.nodes }).map((line) =>
            line.replace(`: ${denial.reason}`, ''),
          );
    printOut(
      context,
      [...formatServiceProblems(status), ...problems, formatHints(cluster, status, context)].join(
        '\n',
      ),
    );
  }
  if (flags.verbose === true) printOut(context, formatDetails(cluster, status, context));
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
  context.onLeave({ undoing: stoppedAgainMessage, hint });
  await withTimeout(
    {
      context,
      timeout: flags.timeout,
      commandName: 'corral start',
      cleanupMessage: stoppedAgainMessage,
      cluster: () => cluster,
    },
    (signal) => cluster.start(progress.on, signal),
  ).finally(() => progress.close());
  const view = await loadStatusView(cluster, await cluster.status({ asTold: true }));
  if (format !== 'table') return printObject(context, format, view.status);
  printOut(
    context,
    flags.quiet === true ? `started ${cluster.name}\n` : renderStatus(view, context),
  );
  if (flags.verbose === true) printOut(context, formatDetails(cluster, view.status, context));
}

function formatBanner(name: string, { runtime, why: reason }: ChosenRuntime): string {
  const reasonSuffix = reason === '' ? '' : ` (${reason})`;
  return `corral ${version()} · runtime: ${runtime}${reasonSuffix} · cluster "${name}"\n`;
}

/** A corrected command must replace the cluster too. */
async function checkReplacement(spec: ClusterSpec, { home, environment }: Context): Promise<void> {
  await Cluster.check(home, spec, environment).catch((error: unknown) => {
    throw editUpCommands(error, ({ extraArgs }) => ({ extraArgs: ['--recreate', ...extraArgs] }));
  });
}

async function warnOfOutdatedCode(
  status: ClusterStatus,
  flags: UpFlags,
  context: Context,
): Promise<void> {
  if (flags.quiet === true) return;
  for (const text of await listOutdatedCode(context.home, status))
    printErr(context, `  warning  ${text}\n`);
}

async function predictAction(
  spec: ClusterSpec,
  keptCluster: Cluster | undefined,
): Promise<UpAction> {
  if (keptCluster === undefined) return 'boot';
  const { plan } = keptCluster;
  const changes = findChangedSettings(spec.set ?? {}, plan);
  if (!(await keptCluster.isRunning())) return 'start';
  const hasNewRules = !isDeepStrictEqual(withAddedRules(plan, spec), plan);
  return changes.length === 0 && !hasNewRules ? 'leave' : 'reconfigure';
}

/** Creates or starts the cluster, and undoes the work if it is interrupted or times out. */
async function boot(
  spec: ClusterSpec,
  action: UpAction,
  flags: UpFlags,
  context: Context,
): ReturnType<typeof Cluster.ensure> {
  const { name } = spec;
  const keepOnFailure = flags.keepOnFailure === true;
  const cleanupMessage =
    action === 'reconfigure'
      ? 'The node in progress was either updated or rolled back; the remaining nodes are unchanged'
      : keepOnFailure
        ? 'The cluster is stopped and kept'
        : action !== 'boot'
          ? stoppedAgainMessage
          : `"${name}" is removed, with its ${pluralize(spec.central + spec.workers, 'node')}`;
  const progress = createProgress(flags, context, `corral up ${name}`);
  const hint: Hint = `cleanup continues in the background; to check on it: corral ls; to retry: ${formatUpCommand(spec)}`;
  context.onLeave({ undoing: cleanupMessage, hint });
  return withTimeout(
    {
      context,
      timeout: flags.timeout,
      commandName: 'corral up',
      cleanupMessage,
      cluster: () => attachIfExists(context.home, name),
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

/** Edited sources no longer match the node image, which must not move a recreated cluster to process nodes. */
async function detectDevRuntime(
  replaced: Cluster | undefined,
  { environment }: Context,
): Promise<ChosenRuntime> {
  return replaced === undefined
    ? chooseRuntime(environment, { mayUpdateImage: true })
    : { runtime: replaced.plan.runtime, why: '' };
}

/** Throws the same validation errors as a real `corral up`. */
async function printDryRun(
  spec: ClusterSpec,
  existing: Cluster | undefined,
  replaced: Cluster | undefined,
  format: ResultFormat,
  context: Context,
): Promise<void> {
  const wouldBoot = existing === undefined || replaced !== undefined;
  const { home, environment } = context;
  const warnings = wouldBoot ? await Cluster.check(home, spec, environment) : [];
  if (!wouldBoot) await existing.checkSame(spec);
  for (const { text } of warnings) printErr(context, `  warning  ${text}\n`);
  const action = await predictAction(spec, wouldBoot ? undefined : existing);
  if (format !== 'table') {
    const { name, central, workers } = spec;
    const result = { name, would: action, removes: replaced !== undefined, central, workers };
    await printObject(context, format, result);
    return;
  }
  if (replaced !== undefined)
    printOut(context, `would remove ${await describeCluster(replaced)}\n`);
  const nodes = `${pluralize(spec.central, 'central node')} and ${pluralize(spec.workers, 'worker')}`;
  printOut(
    context,
    wouldBoot
      ? `would boot "${spec.name}" with ${nodes}\n`
      : `would ${action} "${spec.name}" with its ${pluralize(spec.central + spec.workers, 'node')}\n`,
  );
}

/** Asks only in an interactive session. Throws ClusterError E_FAILED if the user declines. */
async function confirmAndRemove(
  cluster: Cluster,
  spec: ClusterSpec,
  flags: UpFlags,
  context: Context,
): Promise<void> {
  const description = await describeCluster(cluster);
  const prompt = flags.yes === true || !flags.input ? undefined : context.ask;
  if (prompt !== undefined) {
    const reply = await prompt(`This removes ${description}. Continue? [y/N] `);
    if (!/^y(es)?$/i.test(reply.trim())) {
      throw new ClusterError('E_FAILED', `not confirmed: "${cluster.name}" was not changed`, {
        remedies: [formatUpCommand(spec, '--recreate --yes')],
      });
    }
  }
  await cluster.down();
  if (flags.quiet !== true) printErr(context, `removed ${description}\n`);
}

async function describeCluster(cluster: Cluster): Promise<string> {
  const bytes = await diskUsage(cluster.folder);
  return `"${cluster.name}": ${pluralize(cluster.plan.nodes.length, 'node')} with ${formatBytes(bytes)} of data`;
}

function attachIfExists(home: string, name: string): Cluster | undefined {
  return Cluster.list(home).includes(name) ? Cluster.attach(home, name) : undefined;
}

function describeHealth(status: ClusterStatus): string {
  const unreachable = status.nodes.flatMap(({ name, unreachable: reason }) =>
    reason === undefined ? [] : `Corral cannot reach ${name}`,
  );
  const problems = [...describeWriteProblems(status), ...summarizeProblems(status), ...unreachable];
  if (problems.length > 0) return `State: ${status.state}; ${problems.join('; ')}.`;
  const slow = listSlowNodes(status);
  if (slow.length > 0) return `State: ${status.state}; slow to respond: ${slow.join(' ')}.`;
  const failureSuffix = formatFailureCount(status);
  return status.state === 'healthy'
    ? `Healthy: ${describeTolerance(status)}${failureSuffix}.`
    : `State: ${status.state}${failureSuffix}.`;
}

function listCloudConfigFailures({ nodes }: ClusterStatus): readonly string[] {
  return nodes
    .filter(({ state, removed }) => state === 'running' && removed !== true)
    .flatMap(({ name, units, warnings = [] }) =>
      [
        ...units.flatMap((unit) =>
          unit.state === 'failed' ? `${unit.name}: ${unit.reason ?? 'failed'}` : [],
        ),
        ...warnings,
      ].map((text) => `${name}  ${text}`),
    );
}

function requireNoCloudConfigFailures(status: ClusterStatus): void {
  const failed = listCloudConfigFailures(status);
  if (failed.length === 0) return;
  const lines = failed.map((part) => `\n  ${part}`).join('');
  const message = `"${status.name}" is running, but ${pluralize(failed.length, 'part')} of the cloud-configs failed:${lines}`;
  throw new ClusterError('E_CLOUD_CONFIG', message, {
    remedies: [`corral status${nameFlag(status.name)}`],
  });
}

function formatFailureCount(status: ClusterStatus): string {
  const failed = listCloudConfigFailures(status);
  return failed.length === 0
    ? ''
    : `, but ${pluralize(failed.length, 'part')} of its cloud-configs failed`;
}

function formatHints(cluster: Cluster, status: ClusterStatus, { environment }: Context): string {
  const nameOption = nameFlag(status.name);
  const urls = membersOf(status.nodes)
    .map((node) => urlsForClients(node)[0] ?? '')
    .join(',');
  const exampleCommand: Remedy = isSingleDockerNode(cluster)
    ? `eval "$(corral env${nameOption})" && docker ps`
    : `corral fault kill leader${nameOption}`;
  const dashboardUrl = cluster.pageUrl;
  const { etcd } = cluster.plan;
  const hasV3 = servesV3(cluster.plan);
  const needsNoProxy = noProxyChanges(environment, cluster.plan).length > 0;
  const writeArgs = hasV3 ? 'put hello world' : 'set /hello world';
  return (
    `  store  ${urls}\n` +
    (status.ports ?? [])
      .map((port) => `  port   localhost:${port} forwards to a live member\n`)
      .join('') +
    formatMountsAndPorts(cluster.plan) +
    (etcd === undefined ? '' : `  etcd   ${etcd.version}, ${etcd.file}\n`) +
    (status.data === undefined ? '' : `  data   ${describeData(status.data)}\n`) +
    (hasV3 ? '' : `  api    v2 only; to add the v3 API: ${enableV3Command(status.name)}\n`) +
    (dashboardUrl === undefined ? '' : `  ui     ${dashboardUrl}\n`) +
    `  next   corral etcdctl${nameOption} ${writeArgs}     ${exampleCommand}     corral status${nameOption}\n` +
    `  env    eval "$(corral env${nameOption})"  # configures etcdctl and your own clients\n` +
    (needsNoProxy
      ? `  proxy  ${findProxyVariable(environment) ?? ''} is set, and no_proxy does not list the nodes; corral env adds them\n`
      : '')
  );
}

function formatDetails(cluster: Cluster, status: ClusterStatus, context: Context): string {
  const nodes = status.nodes.map((node) => {
    const { logPlace: logLocation } = cluster.access(node, context.environment);
    return `  ${node.name}  ${node.address}  pid ${node.pid ?? '-'}  ${logLocation}\n`;
  });
  return `  state  ${cluster.folder}\n${nodes.join('')}`;
}
