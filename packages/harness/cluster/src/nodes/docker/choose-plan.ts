// Chooses the network and the ports of a new container cluster, and runs its preflight checks.
import { statfsSync } from 'node:fs';
import { homedir } from 'node:os';
import { isRootless, readEngineInfo, runsInVm } from '@corral/images';
import { ClusterError, tryOrUndefined } from '@corral/kit';
import type { Engine } from '@corral/images/engine';
import { checkCentralNodes } from '../../model/planner/check-central-nodes.js';
import { makePlan, candidateClusterNumbers } from '../../model/planner/plan.js';
import type { TakenAddresses } from '../../model/runtime/taken-addresses.js';
import type { ChosenPlan } from '../../model/runtime/provider.js';
import type { ClusterPlan, ClusterSpec, RealEtcd } from '../../model/plan/cluster-plan.js';
import { checkCgroups } from './engine/cgroups.js';
import { chooseSubnet } from './choose-subnet.js';
import { listHostNetworks } from '../host/host-networks.js';
import { listEngineNetworks } from './engine/network.js';
import { choosePlanInputs, firstContainerPort } from '../host/plan-inputs.js';
import { publishPorts } from './published-ports.js';
import { reservedPorts } from '../host/reserved-ports.js';
import { checkNewMounts } from '../../model/mounts/check-mounts.js';
import { requireSharedSources } from './container/shared-sources.js';
import { canHaveStateVolumes } from './container/node-volumes.js';
import { checkDisks } from './disks/check-disks.js';
import { listCapacityWarnings } from '../../model/runtime/capacity.js';
import { readEngineCapacity } from './engine/capacity.js';

const freeBytesMin = 512 * 1024 * 1024;

/**
 * Plans a new container cluster. `plans` are the other clusters in `home`, whose ports stay reserved even
 * while they are stopped.
 */
export async function chooseDockerPlan(
  engine: Engine,
  home: string,
  spec: ClusterSpec,
  plans: readonly ClusterPlan[],
  {
    etcd,
    taken = [],
  }: { readonly etcd?: RealEtcd | undefined; readonly taken?: readonly TakenAddresses[] } = {},
): Promise<ChosenPlan> {
  const [engineNetworks, hostNetworks] = await Promise.all([
    listEngineNetworks(engine, { home, name: spec.name }),
    listHostNetworks(),
  ]);
  const otherPlans = plans.filter(({ name }) => name !== spec.name);
  // Each attempt has its own order, so that two clusters that have both given up a number do not meet again.
  const seed = [home, spec.name, ...taken.map(({ number }) => number)].join('/');
  const numbers = candidateClusterNumbers(seed).filter((candidate) =>
    [...otherPlans, ...taken].every((other) => other.number !== candidate),
  );
  const {
    number,
    subnet,
    warnings: subnetWarnings,
  } = chooseSubnet(spec, {
    numbers,
    engineNetworks,
    hostNetworks,
    otherPlans,
    refusedSubnets: taken.flatMap(({ subnet }) => subnet ?? []),
  });
  const usedPorts = new Set(plans.flatMap((plan) => [...reservedPorts(plan)]));
  const commonInputs = await choosePlanInputs(
    firstContainerPort(number),
    spec.name,
    usedPorts,
    etcd,
  );
  const { plan, warnings } = makePlan(spec, { ...commonInputs, number, subnet });
  const info = await readEngineInfo(engine);
  const location = {
    ...(runsInVm(info) && { isEngineInVm: true }),
    ...(isRootless(info) && { isEngineRootless: true }),
  };
  const nodes = await publishPorts(plan.nodes, usedPorts, { ...location, number });
  const hasStateVolumes = canHaveStateVolumes(plan);
  const fullPlan = { ...plan, nodes, ...engineFields(engine), ...location, hasStateVolumes };
  const diskWarnings = checkDisks(fullPlan, {
    kernelVersion: info.KernelVersion,
    // The free space of a virtual machine's disk cannot be queried. Use the host's free space, which limits
    // how far that disk can grow.
    freeBytes: readFreeBytes(runsInVm(info) ? homedir() : info.DockerRootDir),
  });
  return {
    plan: fullPlan,
    warnings: [
      ...warnings,
      ...subnetWarnings,
      ...diskWarnings,
      ...checkNewMounts(fullPlan, home),
      ...listCapacityWarnings(fullPlan, await readEngineCapacity(engine)),
    ],
  };
}

export function engineFields({
  address,
  settings,
}: Engine): Pick<ClusterPlan, 'engine' | 'engineSettings'> {
  return { engine: address, ...(settings === undefined ? {} : { engineSettings: settings }) };
}

/**
 * Checks that the cluster can run on this engine, and returns a one-line summary for the user.
 * Throws ClusterError E_UNSUPPORTED_SYSTEM, E_DISK_LOW, E_CONFIG or E_CLOUD_CONFIG.
 */
export async function dockerPreflight(engine: Engine, plan: ClusterPlan): Promise<string> {
  checkCentralNodes(plan);
  const info = await readEngineInfo(engine);
  checkCgroups(engine.address, info);
  if (plan.isEngineInVm === true && plan.mount !== undefined)
    await requireSharedSources(engine, plan.mount);
  const { DockerRootDir: root, CgroupVersion: cgroupVersion = '1' } = info;
  const availableBytes =
    engine.isLocal && plan.isEngineInVm !== true ? readFreeBytes(root) : undefined;
  if (availableBytes !== undefined && availableBytes < freeBytesMin) {
    throw new ClusterError(
      'E_DISK_LOW',
      `only ${Math.round(availableBytes / 1048576)} MiB free in Docker's data ` +
        `directory (${root}), ${freeBytesMin / 1048576} MiB required`,
      { remedies: ['corral gc  # removes leftovers of old clusters', 'docker system df'] },
    );
  }
  const spaceText =
    availableBytes === undefined ? '' : ` · ${Math.round(availableBytes / 2 ** 30)} GiB free`;
  return `${engine.isPodman ? 'Podman' : 'Docker'} ${engine.version} · cgroup v${cgroupVersion}${spaceText}`;
}

function readFreeBytes(path: string): number | undefined {
  const stats = tryOrUndefined(() => statfsSync(path));
  return stats && stats.bavail * stats.bsize;
}
