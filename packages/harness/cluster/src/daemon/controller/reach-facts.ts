// Collects the facts about a node that `decideReach` needs to report which programs and ports a fault does
// not affect.
import type { Clock } from '@corral/kit';
import { linkFaults, needsMachineControl } from '@corral/check/faults';
import type { Fault } from '@corral/check/faults';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { findLayerObstacle, layerOffDiskScript } from '../../model/reach/compose-layer.js';
import { listFaultedPorts } from '../../model/plan/control-ports.js';
import { selectRules } from '../../model/plan/node-rules.js';
import { slotOf } from '../../model/plan/node-slots.js';
import type { NodeFacts, UserProgram } from '../../model/reach/reach.js';
import {
  createProgramsScript,
  isUserService,
  parsePrograms,
} from '../../model/reach/user-programs.js';
import { capabilitiesOf } from '../../model/runtime/capabilities.js';
import type { NodeHandle, NodeUnitInfo } from '../../model/runtime/runtime.js';
import { isCentral } from '../../model/status/status.js';
import { currentClientPorts, currentDataDirs } from '../../model/store-settings/observed-store.js';
import { waitAtMost } from '../../model/runtime/wait-at-most.js';
import { hasIsolatedNetwork } from '../../model/plan/cluster-plan.js';
import { planClientProxy } from '../../nodes/client-proxy/proxy-plan.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { findReplacedComponent } from '../../model/plan/replacements.js';

const queryTimeoutMs = 5_000;

/**
 * Returns the facts about one node. The node is queried only if the fault might miss a program on it. Never
 * rejects: if the node is paused or does not respond in time, the units that it last reported are used as the
 * list of its programs.
 */
export async function collectNodeFacts(
  spec: Fault,
  handle: NodeHandle,
  plan: ClusterPlan,
  clock: Clock,
): Promise<NodeFacts> {
  const node = handle.plan;
  const isLinkFault = 'links' in spec;
  const canMiss = isLinkFault
    ? !capabilitiesOf(plan).linkFaultsReachAllPrograms
    : needsMachineControl(spec.kind) && spec.kind !== 'corrupt';
  const resetsConnections = isLinkFault && linkFaults[spec.kind].resetsConnections === true;
  const usesDisks = spec.kind === 'disk' || spec.kind === 'power-loss';
  let programs: readonly UserProgram[] = [];
  let isOutdated = false;
  let wasDown = false;
  let layerOutput = '';
  const query = async (): Promise<void> => {
    isOutdated = resetsConnections && (await handle.machine?.isOutdated?.()) === true;
    if (!canMiss && !isOutdated) return;
    const { state, units } = await handle.inspect({ units: true, asTold: true });
    wasDown = state !== 'running' && state !== 'paused';
    if (wasDown) return;
    programs = await selectRunning(handle, units.map(({ name }) => name).filter(isUserService));
    if (isLinkFault)
      programs = [
        ...new Set([...programs.map(({ name }) => name), ...listPendingServices(units)]),
      ].map((name) => ({ name }));
    if (state === 'paused' || handle.run === undefined) return;
    if (usesDisks && node.compose !== undefined) {
      layerOutput = (await handle.run(layerOffDiskScript)).stdout;
      return;
    }
    const disks = usesDisks ? selectRules(plan.disk, node).map(({ path }) => path) : [];
    programs = parsePrograms((await handle.run(createProgramsScript(disks))).stdout) ?? programs;
  };
  if (canMiss || resetsConnections) await waitAtMost(clock, queryTimeoutMs, query);
  if (isLinkFault && (await handle.bypassesLinks?.()) === true)
    programs = [{ name: storeUnit }, ...programs];
  // A `drop` fault also affects etcd's client ports if they are published, because their packets cannot be
  // told apart from the packets of the client proxy.
  const includedPorts =
    spec.kind === 'drop' && !hasIsolatedNetwork(plan) ? currentClientPorts(node) : [];
  const advertisesOwnAddress =
    isCentral(node) && capabilitiesOf(plan).hasOwnNetwork && !hasIsolatedNetwork(plan);
  return {
    name: node.name,
    slot: slotOf(node),
    dataDir: usesDisks && isCentral(node) ? currentDataDirs(node).dataDir : undefined,
    lacksClientProxy: planClientProxy(plan, node) === undefined,
    isMember: isCentral(node),
    isReplaced: findReplacedComponent(plan, node) !== undefined,
    unfaultedPorts: advertisesOwnAddress
      ? currentClientPorts(node).filter((port) => !listFaultedPorts(node).includes(port))
      : [],
    publishedPorts: [...new Set(selectRules(plan.publish, node).map(({ port }) => port))].filter(
      (port) => !includedPorts.includes(port),
    ),
    programs,
    isOutdated,
    wasDown,
    ...(node.compose && {
      compose: { ...node.compose, layerObstacle: findLayerObstacle(plan, layerOutput) },
    }),
  };
}

/** Lists the user's services that may start during a fault: those that are restarting, or that wait for a trigger. */
function listPendingServices(units: readonly NodeUnitInfo[]): readonly string[] {
  return units
    .flatMap(({ name, state }) => {
      const service = name.replace(/\.(timer|socket|path)$/, '.service');
      return state === (service === name ? 'activating' : 'active') ? service : [];
    })
    .filter((service) => isUserService(service) && units.some(({ name }) => name === service));
}

/**
 * Returns the `units` that have a running process. A unit's state is not enough, because a finished oneshot
 * with RemainAfterExit is active.
 */
async function selectRunning(
  handle: NodeHandle,
  units: readonly string[],
): Promise<readonly UserProgram[]> {
  const programs = units.map(async (name) => {
    const { pid } = await handle.inspect({ units: true, asTold: true, pidOf: name });
    return pid === null ? [] : [{ name }];
  });
  return (await Promise.all(programs)).flat();
}
