// Implements `corral reset`, which cleans a cluster for the next test and is faster than booting a
// new one. Also builds the note that `corral up` prints if an existing cluster is not clean.
import type { Cluster, ClusterStatus } from '@corral/cluster';
import { describeData } from '@corral/cluster';
import type { Hint } from '@corral/kit';
import type { Context } from '../context/context.js';
import { printErr, printOut } from '../context/context.js';
import { printObject } from '../render/objects.js';
import { pluralize } from '../render/table.js';
import { readOutputFormat } from '../options/output-format.js';
import { createProgress } from '../options/options.js';
import { selectForDeletion } from '../options/select-for-deletion.js';
import type { Deletion } from '../options/select-for-deletion.js';
import type { ConfirmFlags } from '../options/confirm.js';
import { openCluster } from '../options/select-cluster.js';
import { readRootCredentials } from '../options/credentials.js';
import type { UserFlags } from '../options/credentials.js';

const deletion: Deletion = {
  action: 'Reset it, and delete its keys',
  formatCommand: (name) => `corral reset -n ${name}`,
};

export async function runReset(
  name: string | undefined,
  flags: UserFlags & ConfirmFlags,
  context: Context,
): Promise<void> {
  const format = readOutputFormat(flags);
  const user = readRootCredentials(flags, context);
  // Ask for confirmation before calling `openCluster`, which may restart the cluster's nodes.
  const selected = await selectForDeletion(deletion, name, flags, context);
  const cluster = await openCluster(selected.name, { quiet: true }, context);
  const startedAt = performance.now();
  const progress = createProgress(flags, context, `corral reset ${cluster.name}`);
  const status = await progress.during('resetting', cluster.reset({ user }));
  for (const { name: node, unreachable } of status.nodes) {
    if (unreachable !== undefined)
      printErr(context, `  warning  ${node} was not verified: it ${unreachable}\n`);
  }
  printErr(context, describeKeptDirectories(status));
  if (format !== 'table') return printObject(context, format, status);
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
  const upNodes = status.nodes.filter(({ removed }) => !removed);
  const nodes = pluralize(upNodes.length, 'node');
  const keys = status.data === undefined ? 'no keys' : describeData(status.data);
  const disks = cluster.plan.disk === undefined ? '' : `; ${describeDiskReset(status)}`;
  printOut(
    context,
    `reset ${cluster.name} in ${seconds} s: ${nodes} up, no faults, ${keys}${disks}\n`,
  );
}

/** Returns one note for each directory that the reset did not delete. A note names the affected nodes. */
export function describeKeptDirectories({ spared = [] }: Pick<ClusterStatus, 'spared'>): string {
  const contents = { docker: "Docker's images, containers and volumes", etcd: "etcd's data" };
  const nodesByNote = new Map<string, readonly string[]>();
  for (const { node, disk, path, owner } of spared) {
    const note = `spared ${path === disk ? 'the whole disk ' : ''}${path}, which is used for ${contents[owner]}`;
    nodesByNote.set(note, [...(nodesByNote.get(note) ?? []), node]);
  }
  return [...nodesByNote]
    .map(([note, nodes]) => `  note   ${nodes.join(', ')}: ${note}\n`)
    .join('');
}

function describeDiskReset({ spared = [] }: ClusterStatus): string {
  const paths = [...new Set(spared.map(({ path }) => path))].join(', ');
  return `your units and their disks were reset${paths === '' ? '' : `, except for ${paths}`}`;
}

/** Returns a note that lists stopped nodes, faults and keys, or an empty string if the cluster is clean. */
export async function describeExistingState(
  cluster: Cluster,
  { nodes }: ClusterStatus,
): Promise<string> {
  const { v2Keys, v3Keys, refusal: listError } = await cluster.contents();
  const unhealthyNodes = nodes.filter(
    ({ state, faults }) => state !== 'running' || faults.length > 0,
  );
  const leftovers = [
    ...unhealthyNodes.map(({ name, state, faults }) => `${name} ${faults.join(' ') || state}`),
    ...(listError === undefined ? [] : ['keys that could not be listed']),
    ...(v3Keys === 0 ? [] : [pluralize(v3Keys, 'v3 key')]),
    ...(v2Keys.length === 0
      ? []
      : [`${v2Keys.slice(0, 3).join(' ')}${v2Keys.length > 3 ? ' ...' : ''} in the v2 API`]),
  ];
  if (leftovers.length === 0) return '';
  // Always include `-n`, even for the cluster "default". In a project directory, `corral reset` without a
  // name would delete the keys of the project's cluster instead.
  const hint: Hint = `to reset it: corral reset -n ${cluster.name}`;
  return `  note   existing state: ${leftovers.join(', ')}; ${hint}\n`;
}
