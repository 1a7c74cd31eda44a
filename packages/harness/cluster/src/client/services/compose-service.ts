// What a `CheckedService` knows only about the containers of a Compose project.
import { listNodes } from '@corral/check/service';
import type { ContainerObserver, Note, ServiceLayout } from '@corral/check/service';
import { listDependencies } from '../../model/plan/compose-order.js';
import type { Environment } from '../../model/runtime/provider.js';
import { listServerNodes } from './compose-connections.js';
import { ComposeData } from './compose-data.js';
import { confirmUnhealthy } from './compose-health.js';
import { ComposeOperator } from './compose-operator.js';
import { ComposeStates } from './compose-states.js';
import type { HostCluster } from './service-cluster.js';

type ComposeProject = {
  readonly layout: ServiceLayout;
  readonly operator: ComposeOperator;
  readonly containers: ContainerObserver;
  /** Describes the containers that have completed after a fault, or are unhealthy. */
  findClues(): Promise<readonly string[]>;
};

export function openComposeProject(
  cluster: HostCluster,
  layout: ServiceLayout,
  environment: Environment,
  options: ConstructorParameters<typeof ComposeOperator>[3],
): ComposeProject {
  const states = new ComposeStates(cluster, layout, environment);
  const operator = new ComposeOperator(cluster, layout, states, options);
  const services = layout.services.map((service) => {
    const [node = ''] = service.nodes;
    const dependencies = listDependencies(cluster.plan.nodes, node).map((use) => use.node);
    return { ...service, hasRestartPolicy: states.hasRestartPolicy(node), dependencies };
  });
  const data = new ComposeData(cluster);
  const containers: ContainerObserver = {
    listJobs: () => states.listJobs(),
    listServerNodes: () =>
      listServerNodes(
        cluster,
        listNodes(services).filter((node) => !states.isJob(node)),
      ),
    listDataNodes: () => data.listDataNodes(layout.diskTargets),
    listPowerSets: () => data.listPowerSets(),
    requireRoom: () => data.requireRoom(),
    endRound: () => operator.endRound(),
    skipRestartDelays: () => operator.skipRestartDelays(),
    async findUnhealthy(withinMs, signal, isThorough = true) {
      if (states.onceHealthy.length === 0) return [];
      const units = await states.inspect();
      const nodes = states.onceHealthy.filter(
        (node) => isThorough || units.get(node)?.health === 'unhealthy',
      );
      const waits = nodes.map((node) => confirmUnhealthy(cluster, node, withinMs, signal));
      return (await Promise.all(waits)).flat();
    },
    listNotes: () => [
      ...toNote('operator-start', [...operator.startedNodes]),
      ...toNote('completed', states.lateJobs),
      ...(cluster.plan.compose?.warnings ?? []).map((text): Note => ({ kind: 'warning', text })),
    ],
  };
  const findClues = async (): Promise<readonly string[]> => {
    const unhealthy = [...(await states.inspect())].filter(
      ([, { health }]) => health === 'unhealthy',
    );
    return [
      ...(await Promise.all(states.lateJobs.map((node) => states.describeExit(node)))),
      ...unhealthy.map(([node]) => `${node} is unhealthy`),
    ];
  };
  return { layout: { ...layout, services }, operator, containers, findClues };
}

function toNote(kind: 'operator-start' | 'completed', names: readonly string[]): readonly Note[] {
  return names.length === 0 ? [] : [{ kind, names }];
}
