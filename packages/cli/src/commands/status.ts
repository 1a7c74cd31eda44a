// Implements `corral status` and `corral ls`.
import {
  Cluster,
  UnresponsiveDaemonError,
  briefSilenceMsMax,
  daemonLiveness,
  formatAge,
  listOutdatedCode,
  recoverClusters,
  waitForDaemonResponse,
} from '@corral/cluster';
import type { ClusterStatus } from '@corral/cluster';
import { errorMessage, escapeControls, systemClock } from '@corral/kit';
import type { Hint } from '@corral/kit';
import type { Context } from '../context/context.js';
import { printOut, printErr } from '../context/context.js';
import { diskUsage } from '../context/disk-usage.js';
import { printObject } from '../render/objects.js';
import { renderStatus } from '../render/status.js';
import { formatBytes, dropColumnsToFit, formatTable } from '../render/table.js';
import { listFormats, readOutputFormat } from '../options/output-format.js';
import type { CommonOptions, ListFormat } from '../options/output-format.js';
import { openCluster } from '../options/select-cluster.js';
import { loadStatusView } from '../status-view/report.js';
import { StatusWatcher } from '../status-view/status-watcher.js';
import type { StatusView } from '../render/status.js';

export type StatusFlags = CommonOptions & { readonly watch?: boolean };

const watchIntervalMs = 500;
/** Columns to drop on a narrow terminal, least important first. */
const optionalColumns = ['AGE', 'RUNTIME', 'DISK', 'LEADER'];
const clearScreen = '\u001b[H\u001b[2J';

/**
 * Prints the status of a cluster. With `--watch`, repeats until Ctrl-C (exit code 130) or until the cluster
 * is removed.
 */
export async function runStatus(
  name: string | undefined,
  flags: StatusFlags,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const format = readOutputFormat(flags, listFormats);
  const cluster = await openCluster(name, flags, context);
  for (const text of cluster.outsideEtcdWarnings)
    printErr(context, `warning: ${escapeControls(text)}\n`);
  if (flags.watch !== true) {
    const view = await loadStatusView(cluster, await cluster.status({ fresh: true }));
    await printStatus(await withFleet(cluster, view, view.status), format, flags, context);
    const outdated = flags.quiet === true ? [] : await listOutdatedCode(context.home, view.status);
    for (const text of outdated) printErr(context, `warning: ${escapeControls(text)}\n`);
    return;
  }
  await watchStatus(cluster, format, flags, context);
  exit(130);
}

async function watchStatus(
  cluster: Cluster,
  format: ListFormat,
  flags: StatusFlags,
  context: Context,
): Promise<void> {
  const isTable = format === 'table' || format === 'wide';
  const liveness = daemonLiveness(cluster.folder);
  const watcher = new StatusWatcher(context.signal);
  let previousSnapshot = '';
  // Report an unresponsive daemon from a separate timer, because the refresh loop below may be blocked while
  // it waits for that daemon.
  const timer = systemClock.every(watchIntervalMs, () => {
    if (!liveness.isUnresponsive || previousSnapshot === '') return;
    previousSnapshot = '';
    if (!isTable) return;
    if (context.terminal.screen) context.streams.stdout(clearScreen);
    printOut(
      context,
      `UNKNOWN  waiting for the cluster daemon of "${cluster.name}", which does not respond\n`,
    );
  });
  const refresh = async (): Promise<void> => {
    const current = Cluster.attach(context.home, cluster.name);
    const view = await withFleet(current, await watcher.read(current));
    if (liveness.isUnresponsive) return;
    // Redraw a table on a terminal every time, to keep the elapsed times current. Otherwise print only when
    // `snapshot` changes. It omits the elapsed times, because they always change.
    const snapshot = JSON.stringify([view.status, view.faults, view.fleet]);
    if (context.terminal.screen && isTable) {
      context.streams.stdout(clearScreen);
      await printStatus(view, format, flags, context);
    } else if (snapshot !== previousSnapshot) {
      await printStatus(view, format, flags, context);
    }
    previousSnapshot = snapshot;
  };
  try {
    while (!context.signal.aborted) {
      await refresh();
      await systemClock.sleep(watchIntervalMs, { signal: context.signal }).catch(() => undefined);
    }
  } finally {
    timer.cancel();
  }
}

async function withFleet(
  cluster: Cluster,
  view: StatusView,
  freshStatus?: ClusterStatus,
): Promise<StatusView> {
  const runsFleet = view.status.nodes.some(({ units }) =>
    units.some(({ name, state }) => name === 'fleet.service' && state === 'active'),
  );
  if (!runsFleet) return view;
  // Skip the query of fleet's registry if there is no quorum, because it would only time out.
  if (view.status.state === 'no-quorum') return { ...view, fleet: null };
  const fleet = await cluster
    .fleet()
    .status(freshStatus)
    .catch(() => null);
  return { ...view, fleet };
}

async function printStatus(
  view: StatusView,
  format: ListFormat,
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  if (format === 'json' || format === 'yaml') {
    const { status, fleet } = view;
    await printObject(context, format, fleet === undefined ? status : { ...status, fleet });
  } else if (format === 'name') {
    for (const node of view.status.nodes) context.streams.stdout(`${node.name}\n`);
  } else
    printOut(context, renderStatus(view, context, format === 'wide' || flags.verbose === true));
}

export async function runList(flags: CommonOptions, context: Context): Promise<void> {
  const format = readOutputFormat(flags, listFormats);
  await recoverClusters(context.home, context.environment);
  const names = Cluster.list(context.home);
  if (format === 'name') {
    for (const name of names) context.streams.stdout(`${name}\n`);
    return;
  }
  const summaries = await Promise.all(
    names.map((name) =>
      summarizeCluster(Cluster.attach(context.home, name), context).catch((error: unknown) => {
        context.signal.throwIfAborted();
        // A corrupt cluster must not prevent the others from being listed.
        printErr(context, `${name}: ${errorMessage(error)}\n`);
        return undefined;
      }),
    ),
  );
  const clusters = summaries.filter((summary) => summary !== undefined);
  if (format === 'json' || format === 'yaml') {
    const objects = clusters.map(({ status, ...details }) => ({ ...status, ...details }));
    await printObject(context, format, objects);
    return;
  }
  const wide = format === 'wide';
  const now = systemClock.wallTime();
  const rows = clusters.map(({ status, createdAt, diskBytes, folder: dir, unresponsive }) => [
    status.name,
    status.runtime,
    ...(unresponsive === true
      ? ['unknown', '?', '?']
      : [
          status.state,
          `${status.nodes.filter((node) => node.state === 'running').length}/${status.nodes.length}`,
          status.leader ?? '-',
        ]),
    formatAge(createdAt, now),
    formatBytes(diskBytes),
    ...(wide ? [dir] : []),
  ]);
  const header = ['NAME', 'RUNTIME', 'STATE', 'NODES', 'LEADER', 'AGE', 'DISK'];
  const allRows = [[...header, ...(wide ? ['DIRECTORY'] : [])], ...rows];
  const { screen, width } = context.terminal;
  const visibleRows =
    screen && !wide
      ? dropColumnsToFit(allRows, width, { optional: optionalColumns, lastColumnMin: 6 })
      : allRows;
  printOut(context, `${formatTable(visibleRows)}\n`);
  if (rows.length === 0 && flags.quiet !== true)
    printErr(context, 'no clusters yet; to boot one: corral up\n' satisfies Hint);
}

async function summarizeCluster(
  cluster: Cluster,
  context: Context,
): Promise<{
  readonly status: ClusterStatus;
  readonly createdAt: string;
  readonly diskBytes: number;
  /** The cluster's directory. The name is part of the JSON output of `corral ls`. */
  readonly folder: string;
  readonly temporary?: true;
  readonly unresponsive?: true;
}> {
  const { createdAt } = cluster.plan;
  const [observation, diskBytes] = await Promise.all([
    observeCluster(cluster, context),
    diskUsage(cluster.folder),
  ]);
  return {
    ...observation,
    createdAt,
    diskBytes,
    folder: cluster.folder,
    ...(cluster.isTemporary && { temporary: true }),
  };
}

async function observeCluster(
  cluster: Cluster,
  context: Context,
): Promise<{ readonly status: ClusterStatus; readonly unresponsive?: true }> {
  try {
    await waitForDaemonResponse(context.home, cluster.name, { silenceMsMax: briefSilenceMsMax });
    return { status: await cluster.status() };
  } catch (error) {
    if (!(error instanceof UnresponsiveDaemonError)) throw error;
    // The real state is unknown, but the released status format has no "unknown" state. Report the cluster as
    // `degraded`, which covers this case. No node state fits, so omit the nodes.
    const status: ClusterStatus = {
      schema: 1,
      name: cluster.name,
      runtime: cluster.plan.runtime,
      state: 'degraded',
      tolerates: 0,
      leader: null,
      discovery: null,
      nodes: [],
      timings: { total: 0, steps: [] },
      notes: [error.message],
    };
    return { status, unresponsive: true };
  }
}
