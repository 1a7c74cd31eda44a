// The step of `up` that brings the edits on the host to a Compose project's copies of its writable bind mounts.
import { connectEngine } from '@corral/images/engine';
import { ClusterError, escapeControls, shellQuote } from '@corral/kit';
import { formatList } from '../model/events/describe-fault.js';
import { isWithin } from '../model/mounts/path-overlap.js';
import { engineVariables } from '../model/plan/cluster-plan.js';
import type { ClusterPlan, NodePlan } from '../model/plan/cluster-plan.js';
import { stopDependentsFirst } from '../model/plan/compose-order.js';
import type { ClusterState } from '../model/state/cluster-state.js';
import { nameFlag } from '../model/status/missing-nodes.js';
import type { NodeStatus } from '../model/status/status.js';
import { createProviderFromState } from '../nodes/choose-runtime.js';
import { runCopiesTool } from '../nodes/docker/disks/bind-copies.js';
import type { HostEdit } from '../nodes/docker/disks/bind-copies.js';
import { toClusterKey } from '../nodes/docker/engine/labels.js';

type EditStep = { readonly changes: readonly string[]; readonly apply: () => Promise<void> };
type NodeEdits = { readonly plan: NodePlan; readonly edits: readonly HostEdit[] };

const listedFilesMax = 10;

/**
 * Changes nothing. The step stops the containers that see an edit, and the start that follows runs them again.
 * `statuses` is empty for a stopped cluster. Throws ClusterError if a container has changed an edited file too.
 */
export async function planBindEdits(
  cluster: { exec(node: string, command: readonly string[]): Promise<unknown> },
  state: ClusterState,
  plan: ClusterPlan,
  statuses: readonly NodeStatus[],
): Promise<readonly EditStep[]> {
  const run = async (node: NodePlan, command: 'compare' | 'update'): Promise<NodeEdits> => {
    const engine = await connectEngine(engineVariables(plan) ?? {});
    const getImage = async (): Promise<string> =>
      (await createProviderFromState(state).systemImage?.(undefined, () => undefined)) ?? '';
    const ref = { engine, key: toClusterKey(state), plan, node, getImage };
    const { diskPaths, sharedDiskPaths } = node.compose ?? {};
    const dirs = Object.values({ ...diskPaths, ...sharedDiskPaths });
    // A container may see only a part of a copy that it shares.
    const edits = (await runCopiesTool(ref, command)).filter(({ nodePath }) =>
      dirs.some((dir) => isWithin(nodePath, dir)),
    );
    return { plan: node, edits };
  };
  const nodes = plan.nodes.filter(({ compose }) => compose?.copies !== undefined);
  const results = await Promise.all(nodes.map((node) => run(node, 'compare')));
  const edited = results.filter(({ edits }) => edits.length > 0);
  if (edited.length === 0) return [];
  rejectConflicts(edited, plan);
  const names = edited.map((node) => node.plan.name);
  const files = formatFiles(edited.flatMap(({ edits }) => edits));
  const faulty = statuses.filter(({ name, faults }) => names.includes(name) && faults.length > 0);
  if (faulty.length > 0) {
    const message = `${formatList(faulty.map(({ name }) => name))} cannot get the edits of ${files} during a fault`;
    throw new ClusterError('E_FAILED', message, {
      remedies: [`corral fault heal --all${nameFlag(plan.name)}  # then repeat this command`],
    });
  }
  const apply = async (): Promise<void> => {
    await stopDependentsFirst(edited, async ({ plan: { name, compose } }) => {
      if (statuses.some((node) => node.name === name && node.state === 'running'))
        await cluster.exec(name, ['systemctl', 'stop', compose?.unit ?? '']);
    });
    // The nodes may share a copy. A container may also have changed a file since the comparison.
    for (const node of edited) rejectConflicts([await run(node.plan, 'update')], plan);
  };
  return [{ changes: [`start ${names.join(' ')} with the edits of ${files}`], apply }];
}

function rejectConflicts(results: readonly NodeEdits[], { name }: ClusterPlan): void {
  const nodes = results.filter(({ edits }) => edits.some(({ isConflict }) => isConflict));
  const conflicts = nodes.flatMap(({ edits }) => edits.filter(({ isConflict }) => isConflict));
  const [node] = nodes;
  const [conflict] = conflicts;
  if (node === undefined || conflict === undefined) return;
  const names = formatList(nodes.map(({ plan }) => plan.name));
  const paths = [`${node.plan.name}:${conflict.nodePath}`, conflict.hostPath].map(shellQuote);
  throw new ClusterError(
    'E_CONFIG',
    `these files have changed both on the host and in the copy that ${names} can write to: ${formatFiles(conflicts)}`,
    {
      details: { files: [...new Set(conflicts.map(({ hostPath }) => hostPath))] },
      remedies: [
        'change those files back on the host',
        `corral start ${name} && corral cp${nameFlag(name)} ${paths.join(' ')}  # takes the container's version`,
        `corral up ${name} --recreate  # takes the host's version, and deletes all data of the cluster`,
      ],
    },
  );
}

function formatFiles(edits: readonly HostEdit[]): string {
  const paths = [...new Set(edits.map(({ hostPath }) => escapeControls(hostPath)))];
  const more = paths.length - listedFilesMax;
  return formatList([...paths.slice(0, listedFilesMax), ...(more > 0 ? [`${more} more`] : [])]);
}
