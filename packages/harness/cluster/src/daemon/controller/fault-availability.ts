// Rejects the faults that a cluster's nodes cannot have, and names the remedy.
import { ClusterError } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Fault } from '@corral/check';
import { getUnsupportedReason } from '@corral/check/faults';
import {
  getMachineEffect,
  listClientPeers,
  needsMachineControl,
} from '@corral/check/internal/faults';
import { formatList } from '../../model/events/describe-fault.js';
import type { ClusterPlan, RuntimeKind } from '../../model/plan/cluster-plan.js';
import { selectRules } from '../../model/plan/node-rules.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { formatDiskRemedy, storeDiskRule } from '../../model/reach/disk-remedy.js';

type ClusterFeatures = Pick<ClusterPlan, 'etcd' | 'publish'> & { readonly runtime: RuntimeKind };

/** `handles` are the nodes that the fault affects. Throws ClusterError E_FAULT_UNAVAILABLE. */
export async function requireAvailable(
  spec: Fault,
  handles: readonly NodeHandle[],
  cluster: ClusterFeatures,
): Promise<void> {
  rejectIfUnsupported(spec, getUnsupportedReason(spec, cluster.runtime));
  if (needsMachineControl(spec.kind))
    await Promise.all(handles.map((handle) => requireMachineControl(spec, handle, cluster)));
  if (!('links' in spec) || spec.published !== true) return;
  const peers = listClientPeers(spec.links);
  const hasPorts = handles.some(
    ({ plan }) => peers.includes(plan.name) && selectRules(cluster.publish, plan).length > 0,
  );
  if (hasPorts) return;
  rejectIfUnsupported(spec, `no port of ${formatList(peers)} is published`, [
    'omit --published, or publish a port with --publish',
  ]);
}

async function requireMachineControl(
  spec: Fault,
  { machine, plan }: NodeHandle,
  { runtime, etcd }: ClusterFeatures,
): Promise<void> {
  const usesDisk = spec.kind !== 'clock';
  if (usesDisk && machine !== undefined && (await machine.getDiskCoverage()).disks.length > 0) {
    const effect = getMachineEffect(spec);
    rejectIfUnsupported(spec, effect && (await machine.checkRule?.(effect)));
    return;
  }
  if (etcd !== undefined) {
    const rule = plan.role === 'central' ? storeDiskRule : 'worker=PATH';
    const remedies = usesDisk ? [formatDiskRemedy(rule, runtime)] : [];
    rejectIfUnsupported(spec, getUnsupportedReason(spec, runtime, 'etcd'), remedies);
  }
  rejectIfUnsupported(
    spec,
    machine === undefined
      ? `the runtime cannot reach the disk and clock of ${plan.name}`
      : await machine.findUnsupportedReason(),
  );
}

function rejectIfUnsupported(
  spec: Fault,
  reason: string | undefined,
  remedies: readonly Remedy[] = [],
): void {
  if (reason === undefined) return;
  const message = `fault ${spec.kind} is not available here: ${reason}`;
  throw new ClusterError('E_FAULT_UNAVAILABLE', message, {
    details: { fault: spec.kind },
    remedies,
  });
}
