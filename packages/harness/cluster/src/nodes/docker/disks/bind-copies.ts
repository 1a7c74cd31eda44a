// Runs the tool `copies` of docker/node, which compares a node's copies of bind mounts with the host and updates
// them. It runs in a sidecar, because the node may be down, or may still have a directory that the host has replaced.
import type { Engine } from '@corral/images/engine';
import { ClusterError } from '@corral/kit';
import type { ClusterPlan, NodePlan } from '../../../model/plan/cluster-plan.js';
import { selectRules } from '../../../model/plan/node-rules.js';
import { machineDir } from '../container/container-factory.js';
import { readOnlyMount } from '../container/mounted-dirs.js';
import {
  findDataLoss,
  listNodeVolumes,
  renderDiskLists,
  toVolumeMount,
} from '../container/node-volumes.js';
import { loopDeviceRules, runInSidecar } from '../engine/disk-tool.js';
import { resourceName } from '../engine/labels.js';
import type { ClusterKey } from '../engine/labels.js';

/** A file that has changed on the host since it was copied. It is a conflict if it has changed in the copy too. */
export type HostEdit = {
  readonly hostPath: string;
  readonly nodePath: string;
  readonly isConflict: boolean;
};

type NodeRef = {
  readonly engine: Engine;
  readonly key: ClusterKey;
  readonly plan: ClusterPlan;
  readonly node: NodePlan;
  /** Provides the image for a node whose container was removed. */
  readonly getImage: () => Promise<string>;
};

const timeoutMs = 600_000;
/** Its arguments are the node's two lists of disks, and those of `copies`. An update makes the next start a first one. */
const script = `mkdir -p ${machineDir}
printf %s "$1" >${machineDir}/disks
printf %s "$2" >${machineDir}/shared-disks
shift 2
/usr/lib/corral/disks visit
[ "$1" != update ] || rm -f /var/lib/corral-compose/started /var/lib/corral-compose/completed
exec /usr/lib/corral/copies "$@"`;

/** `update` needs the node's container to be stopped, and changes no copy if there is a conflict. Throws ClusterError. */
export async function runCopiesTool(
  ref: NodeRef,
  command: 'compare' | 'update',
): Promise<readonly HostEdit[]> {
  const { engine, key, plan, node, getImage } = ref;
  // Docker would create a volume that was removed, and so hide that loss from the start, which reports it.
  if ((await findDataLoss(engine, ref)) !== undefined) return [];
  const copies = selectRules(plan.mount, node).flatMap(({ source: hostPath, path }) =>
    (node.compose?.copies ?? []).flatMap((copy) =>
      copy.source === path ? { ...copy, hostPath } : [],
    ),
  );
  const { disks = '', 'shared-disks': sharedDisks = '' } = renderDiskLists(plan, node);
  const args = [
    disks,
    sharedDisks,
    command,
    ...copies.flatMap(({ source, path }) => [source, path]),
  ];
  const image = await engine.docker
    .getContainer(resourceName(key, node.name))
    .inspect()
    .then(({ Image }) => Image, getImage);
  const { code, stdout } = await runInSidecar(
    engine,
    key,
    { Image: image, HostConfig: {} },
    ['sh', '-ec', script, 'sh', ...args],
    {
      ...(disks !== '' && { DeviceCgroupRules: loopDeviceRules }),
      Mounts: [
        ...listNodeVolumes(ref).map((volume) => toVolumeMount(volume, {})),
        ...copies.map(({ hostPath, source }) => readOnlyMount(hostPath, source)),
      ],
    },
    timeoutMs,
  );
  if (code !== 0) {
    const reason = stdout.split('\0').at(-1)?.trim();
    const message = `cannot ${command} the copies of the bind mounts of ${node.name}: ${reason}`;
    throw new ClusterError('E_FAILED', message);
  }
  return [...stdout.matchAll(/(edit|conflict) (\/mnt\/compose\/[^/\0]+)([^\0]*)\0/g)].flatMap(
    ([, kind, source, file]) =>
      copies
        .filter((copy) => copy.source === source)
        .map(({ hostPath, path }) => ({
          hostPath: `${hostPath}${file}`,
          nodePath: `${path}${file}`,
          isConflict: kind === 'conflict',
        })),
  );
}
