// Implements `corral status` and `corral ls`.
import { Cluster, age, recoverClusters } from '@corral/cluster';
import type { ClusterStatus } from '@corral/cluster';
import { errorMessage, systemClock } from '@corral/kit';
import type { Hint } from '@corral/kit';
import type { Context } from '../context/context.js';
import { show, tell } from '../context/context.js';
import { folderBytes } from '../context/disk.js';
import { printObject } from '../render/objects.js';
import { renderStatus } from '../render/status.js';
import { size, spared, table } from '../render/table.js';
import { listForms, outputForm } from '../options/forms.js';
import type { CommonOptions, ListForm } from '../options/forms.js';
import { openCluster } from '../options/options.js';
import { viewOf } from '../view/report.js';
import { Standing } from '../view/standing.js';
import type { StatusView } from '../render/status.js';

export type StatusFlags = CommonOptions & { readonly watch?: boolean };

const watchPauseMs = 500;
/** The columns to drop on a narrow terminal, in the order in which they are dropped. */
const spareColumns = ['AGE', 'RUNTIME', 'DISK', 'LEADER'];
const home = '\u001b[H\u001b[2J';

/** Prints the status. With `--watch`, repeats until Ctrl-C (exit code 130) or until the cluster is removed. */
export async function runStatus(
  name: string | undefined,
  flags: StatusFlags,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const form = outputForm(flags, listForms);
  const cluster = await openCluster(name, flags, context);
  if (flags.watch !== true) {
    await print(await withFleet(cluster, await viewOf(cluster)), form, flags, context);
    return;
  }
  const standing = new Standing(context.signal);
  let before = '';
  while (!context.signal.aborted) {
    const now = Cluster.attach(context.home, cluster.name);
    const view = await withFleet(now, await standing.look(now));
    // Ages change constantly, so they do not count as a change. Only a terminal is redrawn to
    // update them.
    const shown = JSON.stringify([view.status, view.faults, view.fleet]);
    if (context.terminal.screen && (form === 'table' || form === 'wide')) {
      context.streams.stdout(home);
      await print(view, form, flags, context);
    } else if (shown !== before) {
      await print(view, form, flags, context);
    }
    before = shown;
    await systemClock.sleep(watchPauseMs, { signal: context.signal }).catch(() => undefined);
  }
  exit(130);
}

/** Adds fleet's units to the view if any node runs fleet. */
async function withFleet(cluster: Cluster, view: StatusView): Promise<StatusView> {
  const isThere = view.status.nodes.some(({ units }) =>
    units.some(({ name, state }) => name === 'fleet.service' && state === 'active'),
  );
  if (!isThere) return view;
  // Without a quorum, a query of fleet's registry would only time out.
  if (view.status.state === 'no-quorum') return { ...view, fleet: null };
  const fleet = await cluster
    .fleet()
    .status()
    .catch(() => null);
  return { ...view, fleet };
}

async function print(
  view: StatusView,
  form: ListForm,
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  if (form === 'json' || form === 'yaml') {
    const { status, fleet } = view;
    await printObject(context, form, fleet === undefined ? status : { ...status, fleet });
  } else if (form === 'name') {
    for (const node of view.status.nodes) context.streams.stdout(`${node.name}\n`);
  } else show(context, renderStatus(view, context, form === 'wide' || flags.verbose === true));
}

export async function runList(flags: CommonOptions, context: Context): Promise<void> {
  const form = outputForm(flags, listForms);
  await recoverClusters(context.home, context.environment);
  const names = Cluster.list(context.home);
  if (form === 'name') {
    for (const name of names) context.streams.stdout(`${name}\n`);
    return;
  }
  const listed = await Promise.all(
    names.map((name) =>
      listOne(Cluster.attach(context.home, name)).catch((error: unknown) => {
        // A corrupt cluster must not prevent the others from being listed.
        tell(context, `${name}: ${errorMessage(error)}\n`);
        return undefined;
      }),
    ),
  );
  const clusters = listed.filter((one) => one !== undefined);
  if (form === 'json' || form === 'yaml') {
    const objects = clusters.map(({ status, ...more }) => ({ ...status, ...more }));
    await printObject(context, form, objects);
    return;
  }
  const wide = form === 'wide';
  const now = systemClock.wallTime();
  const rows = clusters.map(({ status, createdAt, diskBytes, folder }) => [
    status.name,
    status.runtime,
    status.state,
    `${status.nodes.filter((node) => node.state === 'running').length}/${status.nodes.length}`,
    status.leader ?? '-',
    age(createdAt, now),
    size(diskBytes),
    ...(wide ? [folder] : []),
  ]);
  const head = ['NAME', 'RUNTIME', 'STATE', 'NODES', 'LEADER', 'AGE', 'DISK'];
  const all = [[...head, ...(wide ? ['DIRECTORY'] : [])], ...rows];
  const { screen, width } = context.terminal;
  const fitting = screen && !wide ? spared(all, width, { spare: spareColumns, lastMin: 6 }) : all;
  show(context, `${table(fitting)}\n`);
  if (rows.length === 0 && flags.quiet !== true)
    tell(context, 'no clusters yet; to boot one: corral up\n' satisfies Hint);
}

async function listOne(cluster: Cluster): Promise<{
  readonly status: ClusterStatus;
  readonly createdAt: string;
  readonly diskBytes: number;
  readonly folder: string;
}> {
  const { createdAt } = cluster.plan;
  const [status, diskBytes] = await Promise.all([cluster.status(), folderBytes(cluster.folder)]);
  return { status, createdAt, diskBytes, folder: cluster.folder };
}
