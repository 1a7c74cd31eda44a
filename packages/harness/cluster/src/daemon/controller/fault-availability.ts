// Rejects the faults that a cluster's nodes do not support, with an error that names the remedy.
import { ClusterError } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Fault } from '@corral/check';
import {
  getMachineEffect,
  getUnsupportedReason,
  listClientPeers,
  needsMachineControl,
} from '@corral/check/faults';
import { formatList } from '../../model/events/describe-fault.js';
import { listSpareAddresses } from '../../model/plan/addresses.js';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { selectRules } from '../../model/plan/node-rules.js';
import { slotOf } from '../../model/plan/node-slots.js';
import type { DiskCoverage } from '../../model/runtime/machine-faults.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { formatDiskRemedy, storeDiskRule } from '../../model/reach/disk-remedy.js';
import type { ReachFacts } from '../../model/reach/reach.js';
import { findRefusal } from '../../model/reach/refusals.js';
import { findOtherDiscovery } from '../../model/plan/discovery-url.js';

/**
 * Throws ClusterError E_FAULT_UNAVAILABLE unless the fault can be injected into the affected nodes, which are
 * given in `handles`. For a disk fault or a power loss, returns each node's `DiskCoverage`, because querying
 * it again would be slow.
 */
export async function requireAvailable(
  spec: Fault,
  handles: readonly NodeHandle[],
  cluster: ClusterPlan,
): Promise<readonly (DiskCoverage | undefined)[]> {
  if (spec.kind === 'corrupt')
    return Promise.all(handles.map((handle) => requireDisk(spec, handle, cluster)));
  rejectIfUnsupported(spec, getUnsupportedReason(spec, cluster.runtime));
  const otherUrl = spec.kind === 'discovery' ? findOtherDiscovery(cluster) : undefined;
  rejectIfUnsupported(spec, otherUrl && `the members use ${otherUrl}, which Corral does not run`, [
    'use --replace discovery-service=PROGRAM, so that Corral runs your service',
  ]);
  if (spec.kind === 'ip-change') requireSpareAddresses(spec, handles, cluster);
  if ('links' in spec && spec.published === true) {
    const peers = listClientPeers(spec.links);
    const hasPorts = handles.some(
      ({ plan }) => peers.includes(plan.name) && selectRules(cluster.publish, plan).length > 0,
    );
    rejectIfUnsupported(
      spec,
      hasPorts ? undefined : `no port of ${formatList(peers)} is published`,
      ['omit --published, or publish a port with --publish'],
    );
  }
  if (!needsMachineControl(spec.kind)) return [];
  return Promise.all(handles.map((handle) => requireMachineControl(spec, handle, cluster)));
}

/** Throws ClusterError E_FAULT_UNAVAILABLE for a fault that would miss what it is aimed at. */
export function requireReach(spec: Fault, facts: ReachFacts): void {
  const refusal = findRefusal(spec, facts);
  rejectIfUnsupported(spec, refusal?.reason, refusal?.remedies);
}

/** Other nodes cannot move, because their cloud-configs and etcd's member list contain their addresses. */
function requireSpareAddresses(
  spec: Fault,
  handles: readonly NodeHandle[],
  cluster: ClusterPlan,
): void {
  const fixed = handles.find(({ plan }) => plan.compose === undefined);
  rejectIfUnsupported(spec, fixed && `${fixed.plan.name} runs no container of a Compose project`, [
    'choose a service of a cluster from --compose',
  ]);
  const { length } = listSpareAddresses(cluster);
  if (length < handles.length)
    throw createUnavailableError(spec, `the cluster has only ${length} unused addresses left`, [
      'choose fewer nodes, or recreate the cluster',
    ]);
}

async function requireDisk(
  spec: Fault,
  { machine, plan }: NodeHandle,
  { runtime }: ClusterPlan,
): Promise<DiskCoverage | undefined> {
  const coverage = await machine?.getDiskCoverage();
  if (coverage === undefined || coverage.disks.length === 0)
    rejectIfUnsupported(
      spec,
      getUnsupportedReason(spec, runtime) ?? `${plan.name} has no disk of its own`,
      [formatDiskRemedy(`${slotOf(plan)}=PATH`, runtime)],
    );
  return coverage;
}

async function requireMachineControl(
  spec: Fault,
  { machine, plan }: NodeHandle,
  { runtime, etcd }: ClusterPlan,
): Promise<DiskCoverage | undefined> {
  const usesDisk = spec.kind !== 'clock';
  const coverage = usesDisk ? await machine?.getDiskCoverage() : undefined;
  if (coverage !== undefined && coverage.disks.length > 0) {
    const effect = getMachineEffect(spec);
    rejectIfUnsupported(spec, effect && (await machine?.checkRule?.(effect)));
  } else if (etcd !== undefined) {
    const rule = plan.role === 'central' ? storeDiskRule : 'worker=PATH';
    const remedies = usesDisk ? [formatDiskRemedy(rule, runtime)] : [];
    rejectIfUnsupported(spec, getUnsupportedReason(spec, runtime, 'etcd'), remedies);
  } else if (machine === undefined) {
    rejectIfUnsupported(spec, `the runtime cannot reach the disk and clock of ${plan.name}`);
  } else if (coverage?.store !== 'simulated') {
    rejectIfUnsupported(spec, await machine.findUnsupportedReason());
  }
  return coverage;
}

function rejectIfUnsupported(
  spec: Fault,
  reason: string | undefined,
  remedies: readonly Remedy[] = [],
): void {
  if (reason !== undefined) throw createUnavailableError(spec, reason, remedies);
}

export function createUnavailableError(
  spec: Fault,
  reason: string,
  remedies: readonly Remedy[],
): ClusterError {
  const message = `fault ${spec.kind} is not available here: ${reason}`;
  return new ClusterError('E_FAULT_UNAVAILABLE', message, {
    details: { fault: spec.kind },
    remedies,
  });
}
