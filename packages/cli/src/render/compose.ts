// Renders a cluster from a Compose file by its services, without the etcd node that Corral adds.
import type { ClusterSpec, ClusterStatus, ComposeContainer, UpChanges } from '@corral/cluster';
import { findServiceUnit, formatServiceState } from '@corral/cluster/status';
import { escapeControls } from '@corral/kit';

type TranslatedNode = Pick<
  ComposeContainer,
  'service' | 'unit' | 'image' | 'aliases' | 'isJob' | 'dependsOn' | 'diskPaths'
> & {
  readonly node: string;
  readonly hasImage: boolean;
  readonly sharedVolumes: Readonly<Record<string, string>>;
  readonly hostPaths: readonly string[];
  readonly ports: readonly { readonly port: number; readonly hostPort: number | null }[];
};

export function isComposeCluster({ nodes }: ClusterStatus): boolean {
  return nodes.some(({ service }) => service !== undefined);
}

export function listServiceRows({ nodes }: ClusterStatus): readonly (readonly string[])[] {
  return [
    ['NODE', 'SERVICE', 'STATUS', 'RESTARTS', 'ADDRESS', 'FAULTS'],
    ...nodes.flatMap((node) => {
      const { name, service, address, faults } = node;
      const restarts = String(findServiceUnit(node)?.restarts ?? '-');
      return service === undefined
        ? []
        : [
            [
              name,
              service.name,
              formatServiceState(node),
              restarts,
              address,
              faults.join(' ') || '-',
            ],
          ];
    }),
  ];
}

/** Describes the nodes of a dry run. It leaves out commands and the environment, which may hold secrets. */
export function describeTranslation(
  { composeProject }: ClusterSpec,
  { mount = [], publish = [], loadImage = [] }: NonNullable<UpChanges['resources']>,
): readonly TranslatedNode[] | undefined {
  return composeProject?.workers.map(({ name, container }, i) => {
    const { service, unit, image, aliases, isJob, dependsOn, diskPaths } = container;
    const isOwn = ({ target }: { readonly target?: string }): boolean => target === `w${i + 1}`;
    return {
      node: name,
      service,
      unit,
      image,
      hasImage: loadImage.some(isOwn),
      aliases,
      isJob,
      dependsOn,
      diskPaths,
      sharedVolumes: container.sharedVolumes ?? {},
      hostPaths: mount.filter(isOwn).map(({ source }) => source),
      ports: publish.filter(isOwn).map(({ port, hostPort = null }) => ({ port, hostPort })),
    };
  });
}

export function formatTranslation(nodes: readonly TranslatedNode[]): string {
  const lines = nodes.flatMap((node) => [
    `  node   ${node.node}, with the ${node.isJob ? 'one-shot ' : ''}unit ${node.unit}`,
    `    image  ${node.image}${node.hasImage ? '' : ', which the boot pulls or builds; the image may declare more volumes and ports'}`,
    `    names  ${[node.node, ...node.aliases].join(' ')}`,
    ...node.dependsOn.map(({ service, condition }) => `    after  ${service} is ${condition}`),
    ...node.hostPaths.map((path) => `    reads  ${path}`),
    ...Object.entries(node.diskPaths).map(
      ([target, path]) => `    disk   ${target}, at ${path} on the node`,
    ),
    ...Object.entries(node.sharedVolumes).map(
      ([target, volume]) => `    shares ${target}, the volume ${volume}`,
    ),
    ...node.ports.map(
      ({ port, hostPort }) =>
        `    port   ${port}, on ${hostPort === null ? 'a free port of localhost' : `localhost:${hostPort}`}`,
    ),
  ]);
  return lines.map((line) => `${escapeControls(line)}\n`).join('');
}

/** Lists the nodes that a check treats as replicas of each other. It leaves out the declared jobs. */
export function listReplicaGroups({ composeProject }: ClusterSpec): readonly (readonly string[])[] {
  const workers = (composeProject?.workers ?? []).filter(({ container }) => !container.isJob);
  return [...new Set(workers.map(({ container }) => container.group))].map((group) =>
    workers.filter(({ container }) => container.group === group).map(({ name }) => name),
  );
}
