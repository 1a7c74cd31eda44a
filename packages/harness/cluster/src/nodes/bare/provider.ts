// Plans a bare cluster, whose nodes are only etcd processes. The process that creates the cluster keeps a
// block of ports reserved until it exits, so that no other cluster takes the ports of a member or a daemon
// that is down.
import { ClusterError, reservePortBlock, systemClock } from '@corral/kit';
import { bareDiscoveryPort, bareHost, listBarePorts } from '../../model/plan/bare-ports.js';
import type { ClusterSpec } from '../../model/plan/cluster-plan.js';
import { checkSpec } from '../../model/planner/check-spec.js';
import { makePlan } from '../../model/planner/plan.js';
import type { ChosenPlan } from '../../model/runtime/provider.js';
import { ClusterState } from '../../model/state/cluster-state.js';
import { newToken } from '../host/plan-inputs.js';
import { isPortFree } from '../host/preflight.js';
import { findEtcd } from '../host/real-etcd.js';
import { ProcessProvider } from '../process/provider.js';
import { linuxRemedies } from '../../model/plan/bare-limits.js';

/** The start of the range in which port blocks are reserved. The fault proxies use the same range. */
const firstPort = 10_000;
const attemptsMax = 20;
/** A bare cluster has no address range, so it gets a number that no other cluster can have. */
const clusterNumber = 0;

/** The blocks that this process has reserved, each with a function that tells whether a cluster uses it. */
const reservedBlocks = new Map<number, () => boolean>();

export class BareProvider extends ProcessProvider {
  #isReleased = false;

  override async choose(home: string, spec: ClusterSpec): Promise<ChosenPlan> {
    checkSpec(spec);
    if ((spec.mount ?? []).length > 0) {
      const message =
        'mounts need Linux or container nodes: on this system, the members of a temporary cluster are plain processes';
      throw new ClusterError('E_UNSUPPORTED_SYSTEM', message, { remedies: linuxRemedies });
    }
    const etcd = spec.store === 'etcd' ? await findEtcd(spec, this.environment) : undefined;
    const state = new ClusterState(home, spec.name);
    const portBlock = await claimPortBlock(() => !this.#isReleased || state.exists);
    return makePlan(spec, {
      number: clusterNumber,
      portBlock,
      discoveryPort: bareDiscoveryPort(portBlock),
      token: newToken(spec.name),
      createdAt: new Date(systemClock.wallTime()).toISOString(),
      etcd,
    });
  }

  override release(): void {
    this.#isReleased = true;
  }
}

/**
 * Claims a block of free ports for a cluster. The claim lasts as long as `isInUse` returns true. The block of
 * a removed cluster is reused if possible, because a fault search may replace its cluster after every test
 * run.
 */
async function claimPortBlock(isInUse: () => boolean): Promise<number> {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const [unused] = [...reservedBlocks].find(([, isClaimed]) => !isClaimed()) ?? [];
    const block = unused ?? (await reservePortBlock(firstPort, process.pid));
    reservedBlocks.set(block, isInUse);
    const checks = listBarePorts(block).map((port) => isPortFree(bareHost, port));
    if ((await Promise.all(checks)).every(Boolean)) return block;
  }
  throw new ClusterError(
    'E_PORT_TAKEN',
    `cannot find a block of free ports for the cluster on ${bareHost}, from port ${firstPort} up`,
    { remedies: ['run fewer clusters at a time, for example with a lower --jobs'] },
  );
}
