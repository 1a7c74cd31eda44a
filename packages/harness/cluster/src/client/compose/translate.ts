// Translates a Compose project into the workers, cloud-configs, mounts, images and ports of a cluster spec.
import { createHash } from 'node:crypto';
import { clientEndpoint } from '@corral/check/faults';
import type { ClusterSpec, NodeSlot } from '../../model/plan/cluster-plan.js';
import { composeCentralName, currentComposeLayout } from '../../model/plan/compose-plan.js';
import type {
  ComposeContainer,
  ComposeLayout,
  ComposePlan,
  ComposeProject,
  DependencyCondition,
} from '../../model/plan/compose-plan.js';
import { slotName } from '../../model/plan/node-slots.js';
import { isUserService } from '../../model/reach/user-programs.js';
import { countReplicas, expandPortRange, getDefaultName, listServices } from './config.js';
import type { ComposeConfig, Service } from './config.js';
import { isNodeSysctl, listUlimits, toCreateRequest } from './container.js';
import type { ServiceImage } from './images.js';
import { guessProgram } from './program.js';
import { planStorage } from './storage.js';
import type { Storage } from './storage.js';
import { renderCloudConfig, toContainerName } from './units.js';

type Translation = Pick<ComposeProject, 'workers' | 'warnings' | 'layout'> &
  Pick<ClusterSpec, 'cloudConfigs'> &
  Readonly<Record<'mount' | 'loadImage', readonly string[]>> & {
    readonly ports: readonly PortRequest[];
  };

/** A port to publish on one of `hostPorts`, or on any free port if that is empty. */
export type PortRequest = {
  readonly target: NodeSlot;
  readonly port: number;
  readonly hostPorts: readonly number[];
};

/** One container of a service. */
type Instance = {
  readonly name: string;
  readonly service: Service;
  /** Starts at 1. */
  readonly replica: number;
  readonly node: string;
  readonly slot: NodeSlot;
  readonly unit: string;
  readonly image: ServiceImage;
  readonly group: string;
  readonly storage: Storage;
};

const conditions: Readonly<Record<string, DependencyCondition>> = {
  service_healthy: 'healthy',
  service_completed_successfully: 'completed',
};
/** Commands give these names another meaning, even if a node has one of them. */
const reservedNames = [clientEndpoint, 'discovery', composeCentralName];
/** A service that exposes more ports has a range for other purposes, which would use up the host's ports. */
const exposedPortsMax = 32;
/** The default limit of Linux. */
const defaultLockedBytes = 8 * 1024 ** 2;

/** `stored` is the project of the cluster that the translation will be applied to, if that exists. */
export function translateProject(
  config: ComposeConfig,
  images: ReadonlyMap<string, ServiceImage>,
  stored?: ComposePlan,
): Translation {
  // The data of an older cluster must stay where it is.
  if (stored?.layout !== 1)
    return translate(config, images, stored?.layout ?? currentComposeLayout);
  const translation = translate(config, images, 2);
  const separate = translate(config, images, 1);
  const nodes = separate.workers
    .filter(({ container }, i) => container.version !== translation.workers[i]?.container.version)
    .map(({ name }) => name);
  if (nodes.length === 0) return translation;
  const warning = `${nodes.join(', ')}: some mounts of the same files stay separate copies, because an older release created the cluster; "corral up --recreate" joins them, but deletes the data`;
  return { ...separate, warnings: [...separate.warnings, warning] };
}

function translate(
  config: ComposeConfig,
  images: ReadonlyMap<string, ServiceImage>,
  layout: ComposeLayout,
): Translation {
  const instances = listInstances(config, images, layout);
  const toRules = (list: (instance: Instance) => readonly string[]): readonly string[] =>
    instances.flatMap((instance) => list(instance).map((text) => `${instance.slot}=${text}`));
  const cloudConfigs = instances.map((instance) => {
    const { name, service, node, unit, slot } = instance;
    const text = renderCloudConfig(service, node, unit, listContainerPorts(instance).includes(22));
    return [slot, { file: `the service ${name}`, text }] as const;
  });
  return {
    layout,
    workers: instances.map((instance) => ({
      name: instance.node,
      container: toContainer(instance, instances, config, layout),
    })),
    warnings: instances
      .filter(({ name, node, replica, service }) => node !== getUsualName(name, service, replica))
      .map(
        ({ name, node }) =>
          `${name}: its node is called ${node}, because the usual name is reserved or taken`,
      ),
    cloudConfigs: Object.fromEntries(cloudConfigs),
    mount: toRules(({ storage }) => storage.hostMounts),
    loadImage: toRules(({ image }) => (image.tag === undefined ? [] : [image.tag])),
    ports: instances.flatMap((instance) => listPortRequests(instance, instances)),
  };
}

function listInstances(
  config: ComposeConfig,
  images: ReadonlyMap<string, ServiceImage>,
  layout: ComposeLayout,
): readonly Instance[] {
  const instances: Instance[] = [];
  for (const [name, service] of listServices(config)) {
    const image = images.get(name) ?? { name, config: {}, layers: [] };
    const group = digest([
      image.layers.length > 0 ? image.layers : image.name,
      guessProgram(service, image),
    ]);
    const storage = planStorage(config, service, image, layout);
    const unit = `${isUserService(`${name}.service`) && /^\w/.test(name) ? '' : 'compose-'}${name}.service`;
    const isFree = (node: string): boolean =>
      !reservedNames.includes(node) &&
      !/^\d*$/.test(node) &&
      (node === name || config.services?.[node] === undefined) &&
      instances.every((other) => other.node.toLowerCase() !== node.toLowerCase());
    for (let replica = 1; replica <= countReplicas(service); replica += 1) {
      let node = getUsualName(name, service, replica)
        .replace(/^[._-]/, 'x$&')
        .slice(0, 55);
      while (!isFree(node)) node += '-1';
      const slot = slotName('worker', instances.length + 1);
      instances.push({ name, service, replica, node, slot, unit, image, group, storage });
    }
  }
  return instances;
}

function getUsualName(name: string, service: Service, replica: number): string {
  return countReplicas(service) > 1 ? `${name}-${replica}` : name;
}

function toContainer(
  instance: Instance,
  all: readonly Instance[],
  config: ComposeConfig,
  layout: ComposeLayout,
): ComposeContainer {
  const { name, service, node, unit, image, group, storage } = instance;
  const { shared, copies } = storage;
  const sharedPaths = shared.filter(({ isReadOnly }) => !isReadOnly).map(({ target }) => target);
  const definition = {
    request: toCreateRequest(service, {
      node,
      image: image.tag ?? image.name,
      mounts: storage.mounts,
    }),
    entries: [...storage.entries, ...(layout >= 3 ? shared : [])],
    files: storage.files,
    sysctls: Object.entries(service.sysctls ?? {})
      .filter(([key]) => isNodeSysctl(key))
      .map((entry) => entry.join('=')),
    ...(layout < 3 && shared.length > 0 && { sharedDirs: shared.map(({ path }) => path) }),
    ...(layout >= 3 && { copies, hasLayerOnDisk: true }),
  };
  const version = digest([definition, image.config, image.layers]);
  const lockedBytesMax = listUlimits(service).find(({ Name }) => Name === 'memlock')?.Hard ?? 0;
  return {
    service: name,
    unit,
    image: image.name,
    ...(service.platform !== undefined && {
      imagePlatforms: { [image.tag ?? image.name]: service.platform },
    }),
    aliases: listAliases(instance, all, config),
    networks: Object.keys(service.networks ?? { default: null })
      .map((key) => config.networks?.[key]?.name ?? `${config.name}_${key}`)
      .filter(isDnsName),
    group,
    isJob: all.some(
      (other) => conditions[other.service.depends_on?.[name]?.condition ?? ''] === 'completed',
    ),
    dependsOn: Object.entries(service.depends_on ?? {}).map(
      ([other, { condition, required = true }]) => ({
        service: other,
        condition: conditions[condition] ?? 'started',
        isRequired: required,
      }),
    ),
    diskPaths: mapTargets(storage.entries),
    ...(shared.length > 0 && {
      sharedVolumes: Object.fromEntries(shared.map(({ target, volume }) => [target, volume])),
    }),
    ...(sharedPaths.length > 0 && { sharedPaths }),
    ...(layout >= 3 && shared.length > 0 && { sharedDiskPaths: mapTargets(shared) }),
    ...(copies.length > 0 && { copies }),
    ...((lockedBytesMax < 0 || lockedBytesMax > defaultLockedBytes) && { lockedBytesMax }),
    version,
    files: [
      {
        path: '/etc/corral/compose',
        text: `${toContainerName(node)} ${unit} ${version}\n`,
        mode: 0o644,
      },
      { path: '/etc/corral/compose.json', text: JSON.stringify(definition), mode: 0o600 },
    ],
  };
}

function mapTargets(entries: Storage['entries']): Readonly<Record<string, string>> {
  return Object.fromEntries(entries.map(({ target, path }) => [target, path]));
}

function listAliases(
  { name, service, replica, node }: Instance,
  all: readonly Instance[],
  config: ComposeConfig,
): readonly string[] {
  const { hostname, domainname, networks = {} } = service;
  const links = all.flatMap((other) => other.service.links ?? []).map((link) => link.split(':'));
  const names = [
    name,
    service.container_name ?? getDefaultName(config, name, replica),
    hostname ?? [],
    domainname === undefined ? [] : `${hostname ?? node}.${domainname}`,
    Object.values(networks).flatMap((network) => network?.aliases ?? []),
    links.flatMap(([target, alias]) => (target === name ? (alias ?? []) : [])),
  ].flat();
  return [...new Set(names)].filter((alias) => alias !== node && isDnsName(alias));
}

/** Any other name would break the files of the nodes' resolver. */
function isDnsName(name: string): boolean {
  return /^[\w-]{1,63}(\.[\w-]{1,63})*$/.test(name);
}

/** Adds each port that any member of the instance's group exposes or publishes, so that a client reaches every replica. */
function listPortRequests(
  { service, group, slot: target }: Instance,
  all: readonly Instance[],
): readonly PortRequest[] {
  const fixed = listTcpPorts(service)
    .map(({ target: port, published }) => ({ target, port, hostPorts: expandPortRange(published) }))
    .filter(({ hostPorts }) => hostPorts.length > 0);
  const others = all
    .filter((other) => other.group === group)
    .flatMap(listContainerPorts)
    .filter((port) => fixed.every((request) => request.port !== port));
  return [...fixed, ...others.map((port) => ({ target, port, hostPorts: [] }))];
}

function listContainerPorts({ service, image }: Instance): readonly number[] {
  const exposed = [
    ...(service.expose ?? []),
    ...Object.keys(image.config.ExposedPorts ?? {}),
  ].flatMap((text) => expandPortRange(/^([\d-]+)(\/tcp)?$/.exec(text)?.[1]));
  return [
    ...listTcpPorts(service).map(({ target }) => target),
    ...exposed.slice(0, exposedPortsMax),
  ];
}

function listTcpPorts({ ports = [] }: Service): NonNullable<Service['ports']> {
  return ports.filter(({ protocol = 'tcp' }) => protocol === 'tcp');
}

function digest(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16);
}
