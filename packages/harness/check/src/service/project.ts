// The services of the user's project, their groups of replicas, and the nodes that the clients use.
import { narrowLayout } from '../engine/layout.js';
import type { Layout } from '../engine/layout.js';

/** A Compose service or a unit that keeps running. */
export type Service = {
  readonly name: string;
  readonly unit: string;
  readonly nodes: readonly string[];
  /** Equal for the services that a check treats as replicas of each other. */
  readonly group: string;
  /** Set if neither the user nor the file says that the group's nodes are replicas. No FAIL may then depend on that. */
  readonly isGroupGuessed?: boolean;
  /** Set for a Compose service with a volume or a writable bind mount. */
  readonly hasVolume?: boolean;
  /** Set for a Compose service: whether Docker starts it after a reboot. */
  readonly hasRestartPolicy?: boolean;
  /** Set for a Compose service: the nodes of the services in its `depends_on`, and in theirs. */
  readonly dependencies?: readonly string[];
  /** Whether the project has not recovered while the service is down. Otherwise, its exits are only reported. */
  readonly mustRun: boolean;
};

export type ServiceLayout = Layout &
  Required<Pick<Layout, 'unit' | 'nodesByUnit'>> & {
    /** The nodes that the clients get as their `node`. A client may ignore that, and talk to a gateway. */
    readonly clientNodes: readonly string[];
    /** All services of the project, including those that are not targets. */
    readonly services: readonly Service[];
    /** Set if the clients only probe `clientNodes`, and check no data. */
    readonly isProbed?: boolean;
  };

/** Whether the project has more than the group that the clients use. A request may then go anywhere, or wait in a queue. */
export function hasOtherServices({ services, clientNodes }: ServiceLayout): boolean {
  return (
    listGroups(services).length > 1 ||
    listNodes(services).some((node) => !clientNodes.includes(node))
  );
}

/** Whether messages call the target an application, and not a service. */
export function isApplication(layout: ServiceLayout): boolean {
  return layout.isProbed === true || hasOtherServices(layout);
}

/** Whether the clients' nodes are taken for replicas only because they look alike. */
export function hasGuessedReplicas({ services, clientNodes }: ServiceLayout): boolean {
  return services.some(
    ({ isGroupGuessed = false, nodes }) =>
      isGroupGuessed && nodes.some((node) => clientNodes.includes(node)),
  );
}

export function listTargetServices({ services, nodesByUnit }: ServiceLayout): readonly Service[] {
  return services.filter(({ unit }) => unit in nodesByUnit);
}

export function listNodes(services: readonly Service[]): readonly string[] {
  return [...new Set(services.flatMap(({ nodes }) => nodes))];
}

export function listWatchedUnits({ services }: ServiceLayout, node: string): readonly string[] {
  return services.flatMap(({ unit, nodes }) => (nodes.includes(node) ? unit : []));
}

export function listGroups(services: readonly Service[]): readonly (readonly Service[])[] {
  return [...Map.groupBy(services, ({ group }) => group).values()];
}

/** The nodes of a group are certainly replicas if its units are among `namedUnits`, or if one service runs on them all. */
export function markGuessedGroups(
  services: readonly Service[],
  namedUnits: readonly string[],
): readonly Service[] {
  const guessed = listGroups(services).filter((group) => {
    const { length: size } = listNodes(group);
    return group.every(({ unit, nodes }) => !namedUnits.includes(unit) && nodes.length < size);
  });
  return services.map((service) =>
    guessed.flat().includes(service) ? { ...service, isGroupGuessed: true } : service,
  );
}

/** Whether a fault of the service's nodes would also hit another service. */
export function sharesNodes({ services }: ServiceLayout, service: Service): boolean {
  return services.some(
    (other) =>
      other.unit !== service.unit && other.nodes.some((node) => service.nodes.includes(node)),
  );
}

/** Returns the layout without the nodes whose one-shot jobs have completed. */
export function withoutJobs(layout: ServiceLayout, jobs: readonly string[]): ServiceLayout {
  const isLasting = (node: string): boolean => !jobs.includes(node);
  return {
    ...narrowLayout(layout, layout.targets.filter(isLasting)),
    services: layout.services
      .map((service) => ({ ...service, nodes: service.nodes.filter(isLasting) }))
      .filter(({ nodes }) => nodes.length > 0),
  };
}
