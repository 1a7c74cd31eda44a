// Selects the cluster that a command applies to.
import { Cluster, findProject, recoverClusters } from '@corral/cluster';
import type { Project } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import type { Context } from '../context/context.js';
import { printErr } from '../context/context.js';
import { UsageError } from '../render/error.js';
import { rejectEnvConflict } from './env-name.js';
import type { CommonOptions } from './output-format.js';
import {
  chooseProjectCluster,
  describeOrigin,
  noProjectClusterError,
  selectFallbacks,
} from './project-cluster.js';

type ClusterChoice = { readonly name: string; readonly reason: string };

const nameVariable = 'CORRAL_NAME';

/** Returns the name for a cluster that may not exist yet. Throws UsageError. */
export function resolveClusterName(
  argument: string | undefined,
  options: CommonOptions,
  context: Context,
): string {
  const name = explicitName(argument, options) ?? context.environment['CORRAL_NAME'];
  return name === undefined || name === '' ? defaultName(context) : name;
}

/**
 * Lists the clusters that a command may select without being given a name. A temporary cluster is
 * not among them, because it belongs to the command that booted it.
 */
export function listSelectableClusters({ home }: Context): readonly string[] {
  return Cluster.list(home).filter((name) => !new Cluster(home, name).isTemporary);
}

export function attachIfExists(home: string, name: string): Cluster | undefined {
  return Cluster.list(home).includes(name) ? Cluster.attach(home, name) : undefined;
}

/** Whether the command line or `CORRAL_NAME` names a cluster. */
export function isClusterNamed(
  argument: string | undefined,
  options: CommonOptions,
  { environment }: Context,
): boolean {
  return (argument ?? options.name ?? environment[nameVariable] ?? '') !== '';
}

/**
 * Lists the clusters that a command may select in this directory if the user names no cluster. In a project,
 * these are the project's clusters. If the project has none, they are those of `selectFallbacks`.
 */
export async function findCandidates(
  context: Context,
): Promise<{ readonly project: Project | undefined; readonly names: readonly string[] }> {
  const { home, folder, environment } = context;
  let project = await findProject(home, folder);
  // If no cluster is found, try to recover clusters from Docker, where they may still exist after their
  // state directories were lost.
  if ((project?.clusters ?? listSelectableClusters(context)).length === 0) {
    const recovered = await recoverClusters(home, environment);
    if (recovered.length > 0) project = await findProject(home, folder);
  }
  const names = listSelectableClusters(context);
  if (project === undefined) return { project, names };
  if (project.clusters.length > 0) return { project, names: project.clusters };
  return { project, names: await selectFallbacks(names, context) };
}

/**
 * Opens the first of these that applies: the argument, `--name`, `CORRAL_NAME`, the project's
 * cluster, the only cluster, the only running cluster, "default". The last four rules select only
 * among `findCandidates`.
 * Unless `--quiet` is set, a name that was not on the command line is printed on stderr.
 * `announce: 'ambiguous'` prints it only if there are several clusters, which suits commands that
 * pass another program's stderr through.
 */
export async function selectCluster(
  argument: string | undefined,
  options: CommonOptions,
  context: Context,
  announce: 'always' | 'ambiguous' = 'always',
): Promise<Cluster> {
  const explicit = explicitName(argument, options);
  if (explicit !== undefined) {
    await recoverIfUnknown(explicit, context);
    if (explicit === 'default') await warnOfMissingNameFlag(options, context);
    return Cluster.attach(context.home, explicit);
  }
  await rejectEnvConflict(context);
  const { name, reason } = await chooseName(context);
  const names = Cluster.list(context.home);
  if (reason === nameVariable && !names.includes(name)) {
    throw new ClusterError(
      'E_UNKNOWN_CLUSTER',
      `CORRAL_NAME is set to "${name}", but no such cluster exists`,
      {
        remedies: ['eval "$(corral env --unset)"', 'corral ls'],
      },
    );
  }
  const cluster = Cluster.attach(context.home, name);
  const shouldAnnounce = options.quiet !== true && (announce === 'always' || names.length > 1);
  if (shouldAnnounce) printErr(context, `cluster "${name}" (${reason})\n`);
  return cluster;
}

/**
 * Tells the user to add `-n default` to suggested commands if the current project has another cluster.
 * Suggestions omit `-n` for the cluster "default", so here they would act on the project's cluster.
 */
export async function warnOfMissingNameFlag(
  { quiet }: CommonOptions,
  context: Context,
): Promise<void> {
  const project = quiet === true ? undefined : await findProject(context.home, context.folder);
  if (project?.clusters.some((name) => name !== 'default') !== true) return;
  printErr(
    context,
    'note: this directory has its own cluster, so add -n default to any suggested command\n',
  );
}

/** Like `selectCluster`, but also replaces an outdated daemon, except in a dry run. */
export async function openCluster(
  argument: string | undefined,
  options: CommonOptions & { readonly dryRun?: boolean },
  context: Context,
  announce?: 'always' | 'ambiguous',
): Promise<Cluster> {
  const cluster = await selectCluster(argument, options, context, announce);
  if (options.dryRun === true) return cluster;
  const replacement = { hasStarted: false };
  await cluster.replaceOutdatedDaemon((progress) => {
    if (progress.kind !== 'warning') return;
    printErr(context, `warning: ${progress.text}\n`);
    replacement.hasStarted = true;
    context.onLeave({
      undoing: 'Completing the replacement of the daemon',
      hint: `the cluster may be stopped; to restart it: corral start ${cluster.name}`,
    });
  });
  if (replacement.hasStarted) {
    context.onLeave(undefined);
    context.signal.throwIfAborted();
  }
  return cluster;
}

/** Like `openCluster`, but throws ClusterError E_KEEPER_GONE if the cluster is stopped. */
export async function openRunningCluster(
  options: CommonOptions,
  context: Context,
): Promise<Cluster> {
  const cluster = await openCluster(undefined, options, context);
  if (await cluster.isRunning()) return cluster;
  throw new ClusterError('E_KEEPER_GONE', `"${cluster.name}" is stopped`, {
    remedies: [`corral start ${cluster.name}`, `corral down ${cluster.name}  # removes it`],
  });
}

/**
 * Copies a positional cluster name into `options.name`. Throws UsageError if the argument and `--name` name
 * different clusters.
 */
export function withClusterName<T extends CommonOptions>(
  argument: string | undefined,
  options: T,
): T {
  const name = explicitName(argument, options);
  return name === undefined ? options : { ...options, name };
}

/**
 * Finds a cluster name among arguments that normally name nodes, as in `corral logs staging`, and
 * moves it to `options.name`. A node name takes precedence. `rest` holds the other arguments.
 */
export function extractClusterName<T extends CommonOptions>(
  args: readonly string[],
  options: T,
  { home }: Context,
): { readonly rest: readonly string[]; readonly options: T } {
  const clusters = options.name === undefined ? Cluster.list(home) : [];
  const clusterArg = args.find(
    (arg) => clusters.includes(arg) && !clusters.some((cluster) => hasNode(home, cluster, arg)),
  );
  if (clusterArg === undefined) return { rest: args, options };
  return {
    rest: args.filter((arg) => arg !== clusterArg),
    options: { ...options, name: clusterArg },
  };
}

/** Whether `arg` names a node of the cluster. Matches by prefix, because node names may be abbreviated. */
function hasNode(home: string, cluster: string, arg: string): boolean {
  try {
    return Cluster.attach(home, cluster).plan.nodes.some(({ name }) => name.startsWith(arg));
  } catch {
    // The cluster is corrupt or has just been removed.
    return false;
  }
}

function explicitName(argument: string | undefined, options: CommonOptions): string | undefined {
  const { name } = options;
  if (argument !== undefined && name !== undefined && argument !== name) {
    throw new UsageError(
      `two clusters were named: "${argument}" as an argument and "${name}" with --name. Specify only one`,
    );
  }
  return argument ?? name;
}

/**
 * Tries to recover clusters from Docker if no cluster is called `name`. A cluster whose state directory was
 * lost may still exist there.
 */
async function recoverIfUnknown(name: string, { home, environment }: Context): Promise<void> {
  if (!Cluster.list(home).includes(name)) await recoverClusters(home, environment);
}

async function chooseName(context: Context): Promise<ClusterChoice> {
  const fromEnvironment = context.environment[nameVariable] ?? '';
  if (fromEnvironment !== '') {
    await recoverIfUnknown(fromEnvironment, context);
    return { name: fromEnvironment, reason: nameVariable };
  }
  const { project, names } = await findCandidates(context);
  if (project === undefined) return chooseWithoutProject(context);
  const name = await chooseProjectCluster(project);
  if (name !== undefined) return { name, reason: describeOrigin(name, project, context) };
  const fallback = names.length === 0 ? undefined : await chooseWithoutProject(context);
  if (fallback !== undefined && names.includes(fallback.name)) return fallback;
  throw await noProjectClusterError(project, context);
}

async function chooseWithoutProject(context: Context): Promise<ClusterChoice> {
  const names = listSelectableClusters(context);
  const [only, second] = names;
  if (only !== undefined && second === undefined) return { name: only, reason: 'the only one' };
  const running: string[] = [];
  for (const name of names) {
    // If a cluster's Docker daemon does not respond, its state is unknown. Count it as stopped.
    const isRunning = await Cluster.attach(context.home, name)
      .isRunning()
      .catch(() => false);
    if (isRunning) running.push(name);
  }
  const [firstRunning, secondRunning] = running;
  if (firstRunning !== undefined && secondRunning === undefined)
    return { name: firstRunning, reason: 'the only one running' };
  return { name: defaultName(context), reason: `one of ${names.length}; use -n to select another` };
}

function defaultName({ home }: Context): string {
  if (!new Cluster(home, 'default').isTemporary) return 'default';
  throw new UsageError(
    '"default" is a temporary cluster that belongs to another command. Name a cluster with -n NAME',
  );
}
