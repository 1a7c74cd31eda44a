// What a `CheckedService` knows only about the containers of a Compose project.
import { listNodes } from '@corral/check/service';
import type { CheckedService, Note } from '@corral/check/service';
import { listDependencies } from '../../model/plan/compose-order.js';
import { listServerNodes } from './compose-connections.js';
import { ComposeData } from './compose-data.js';
import { confirmUnhealthy } from './compose-health.js';
import type { ComposeOperator } from './compose-operator.js';
import type { ComposeStates } from './compose-states.js';
import type { HostCluster } from './service-cluster.js';

export function toComposeService(
  cluster: HostCluster,
  service: CheckedService,
  states: ComposeStates,
  operator: ComposeOperator,
): CheckedService {
  const services = service.layout.services.map((other) => {
    const [node = ''] = other.nodes;
    const dependencies = listDependencies(cluster.plan.nodes, node).map((use) => use.node);
    return { ...other, hasRestartPolicy: states.hasRestartPolicy(node), dependencies };
  });
  const data = new ComposeData(cluster);
  return {
    ...service,
    layout: { ...service.layout, services },
    listJobs: () => states.listJobs(),
    listServerNodes: () =>
      listServerNodes(
        cluster,
        listNodes(services).filter((node) => !states.isJob(node)),
      ),
    listDataNodes: () => data.listDataNodes(service.layout.diskTargets),
    listPowerSets: () => data.listPowerSets(),
    requireRoom: () => data.requireRoom(),
    endRound: () => operator.endRound(),
    skipRestartDelays: () => operator.skipRestartDelays(),
    async findUnhealthy(withinMs, signal, awaitsStart = true) {
      const nodes = await states.listNoLongerHealthy(awaitsStart);
      const waits = nodes.map((node) => confirmUnhealthy(cluster, node, withinMs, signal));
      return (await Promise.all(waits)).flat();
    },
    async findClues(since) {
      const unhealthy = [...(await states.inspect())].filter(
        ([, { health }]) => health === 'unhealthy',
      );
      return [
        ...(await Promise.all(states.lateJobs.map((node) => states.describeExit(node)))),
        ...unhealthy.map(([node]) => `${node} is unhealthy`),
        ...((await service.findClues?.(since)) ?? []),
      ];
    },
    listNotes: () => [
      ...toNote('operator-start', [...operator.startedNodes]),
      ...toNote('completed', states.lateJobs),
      ...(cluster.plan.compose?.warnings ?? []).map((text): Note => ({ kind: 'warning', text })),
    ],
  };
}

function toNote(kind: 'operator-start' | 'completed', names: readonly string[]): readonly Note[] {
  return names.length === 0 ? [] : [{ kind, names }];
}
