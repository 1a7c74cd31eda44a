// Creates a node's container and supplies its configuration files. The first start reads them from
// a mounted directory. Before each later start, they are copied into the container.
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { createContainer } from '@corral/images/engine';
import { clusterNetwork } from '../../../model/plan/addresses.js';
import { hasIsolatedNetwork } from '../../../model/plan/cluster-plan.js';
import {
  seedDataCommand,
  initialDataContainerPath,
  initialDataName,
} from '../../../model/plan/initial-data.js';
import { selectRules } from '../../../model/plan/node-rules.js';
import { storeCommand } from '../../../model/installation/store-command.js';
import { storeDropIn, storeDropInPath } from '../../../model/store-settings/store-unit.js';
import { resourceName, pinnedImageLabel } from '../engine/labels.js';
import { dnsFiles } from './dns-records.js';
import { routeFiles, withAdvertisedProxy } from './member-routes.js';
import { controlPortFiles } from './nat-files.js';
import { MountedDirs } from './mounted-dirs.js';
import { nodeContainerOptions } from './node-container.js';
import type { NodeContainerSpec } from './node-container.js';
import { nodeFiles, unitFiles } from './node-files.js';
import type { DockerNodeOptions } from './node-options.js';
import { listNodeVolumes, renderDiskLists } from './node-volumes.js';
import { adaptForPodman } from './podman.js';
import { toNodeError, removeContainer } from '../engine/removal.js';
import type { ArchiveFile } from '../archive/tar.js';
import { replaceDirectory } from '../archive/upload.js';
import { listCode } from '../../../model/installation/code-files.js';
import type { NodeSettings } from '../../../model/plan/cluster-plan.js';
import { listOptionDropIns } from '../../../model/store-settings/component-options.js';
import { requireMounts } from '../../../model/mounts/check-mounts.js';
import { addressFiles } from './change-address.js';
import { requireNodeImage } from './change-image.js';
import { findHostEtcd } from '../../../model/plan/replacements.js';

/**
 * The directory in a container that holds the scripts and the rule file for disk, power and clock faults. The
 * scripts in docker/ use the same paths as these two constants.
 */
export const machineDir = '/usr/lib/corral/machine';
export const containerDisk = { root: '/', undoDir: '/var/lib/corral-undo' };

export type ContainerSource = Pick<
  DockerNodeOptions,
  'engine' | 'key' | 'plan' | 'node' | 'clusterDir'
>;

export class NodeContainerFactory {
  readonly name: string;
  readonly volumes: readonly string[];
  readonly mountedDirs: MountedDirs;
  #options: DockerNodeOptions;

  constructor(options: DockerNodeOptions) {
    const { key, node } = options;
    this.#options = options;
    this.name = resourceName(key, node.name);
    this.volumes = listNodeVolumes(options).flatMap(({ name, isShared }) => (isShared ? [] : name));
    this.mountedDirs = getMountedDirs(options);
  }

  /**
   * Creates the node's container. An `existing` container is removed first, so it must never have run and
   * must hold no data. `image` defaults to the image that the node is pinned to. `otherFiles` are installed at the first
   * start.
   */
  async recreate(
    existing: Docker.ContainerInspectInfo | undefined,
    image?: string,
    otherFiles?: readonly ArchiveFile[],
  ): Promise<void> {
    const { engine, pinnedImage } = this.#options;
    const selectedImage = image ?? existing?.Config.Labels[pinnedImageLabel] ?? pinnedImage;
    if (existing !== undefined) await removeContainer(engine, this.name);
    await this.create(this.name, selectedImage, otherFiles);
  }

  /**
   * Creates a container for the node, but does not start it. Without `pinnedImage`, uses the node image of
   * this Corral build.
   */
  async create(
    name: string,
    pinnedImage: string | undefined,
    otherFiles: readonly ArchiveFile[] = [],
  ): Promise<Docker.Container> {
    const { engine, ensureNetwork, node, plan, clusterDir } = this.#options;
    requireMounts(plan, [node]);
    const configFiles = await this.#configFiles();
    const image = pinnedImage ?? (await this.#options.image());
    if (selectRules(plan.disk, node).length > 0) await requireNodeImage(engine, image, true);
    // Do not install the unit files in advance if the node runs a development build of coreos-cloudinit,
    // because that build may write different unit files.
    const units = 'coreos-cloudinit' in listCode(this.mountedDirs.dev) ? [] : unitFiles(node);
    await this.mountedDirs.writeInitialFiles([...configFiles, ...units, ...otherFiles]);
    const dataDir = plan.data && join(clusterDir, initialDataName);
    const copiesData = dataDir !== undefined && plan.isEngineInVm === true;
    await ensureNetwork();
    const isImagePinned = pinnedImage !== undefined;
    const loadImage = this.#options.imageRules() ?? [];
    const source = { ...this.#options, plan: { ...plan, loadImage } };
    const engineOptions = await buildContainerOptions(source, {
      name,
      image,
      isImagePinned,
    });
    try {
      const container = await createContainer(engine, engineOptions);
      await this.mountedDirs.syncAll(container);
      if (copiesData && node.role === 'central')
        await replaceDirectory(container, dataDir, initialDataContainerPath);
      return container;
    } catch (error) {
      throw toNodeError(node.name, 'created', error);
    }
  }

  /**
   * Returns the files to copy into the container before it starts again. They include the cloud-config, which
   * is applied at each boot and may have changed since the last boot.
   */
  async renderRestartFiles(): Promise<readonly ArchiveFile[]> {
    requireMounts(this.#options.plan, [this.#options.node]);
    return [...(await this.#configFiles()), this.#storeDropIn];
  }

  renderDnsFiles(): readonly ArchiveFile[] {
    const { plan, nodes } = this.#options;
    return dnsFiles({ ...plan, nodes: nodes() }, networkInterfaces());
  }

  /** Stores the node's new settings, and returns the files that depend on them. */
  applySettings(settings: NodeSettings): readonly ArchiveFile[] {
    this.#options = { ...this.#options, node: { ...this.#options.node, ...settings } };
    return [this.#storeDropIn, ...listOptionDropIns(this.#options.node)];
  }

  get #storeDropIn(): ArchiveFile {
    const node = withAdvertisedProxy(this.#options.node);
    return { path: storeDropInPath, text: storeDropIn(node, this.#command, this.#preStartCommand) };
  }

  async #configFiles(): Promise<ReturnType<typeof nodeFiles>> {
    const { node, nodes, plan, getCaCert, publicKey } = this.#options;
    const files = nodeFiles({
      plan: { ...plan, nodes: nodes() },
      node: withAdvertisedProxy(node),
      command: this.#command,
      preStartCommand: this.#preStartCommand,
      caCert: await getCaCert(),
      publicKey: await publicKey(),
    });
    const machineTexts = { ...this.#options.machineFiles(), ...renderDiskLists(plan, node) };
    const machineFiles = Object.entries(machineTexts).map(([name, text]) => ({
      path: `${machineDir}/${name}`,
      text,
    }));
    return [
      ...files,
      ...machineFiles,
      ...this.renderDnsFiles(),
      ...addressFiles(node),
      ...(hasIsolatedNetwork(plan) ? routeFiles(nodes()) : controlPortFiles(node)),
    ];
  }

  get #preStartCommand(): string {
    return seedDataCommand(this.#options.plan, this.#options.node);
  }

  get #command(): readonly string[] {
    const { plan, node, nodes } = this.#options;
    return storeCommand(plan, node, nodes());
  }
}

export async function buildContainerOptions(
  source: ContainerSource,
  container: Pick<NodeContainerSpec, 'name' | 'image' | 'isImagePinned'>,
): Promise<Docker.ContainerCreateOptions> {
  const { engine, key, plan, node, clusterDir } = source;
  const mountsData = plan.data !== undefined && plan.isEngineInVm !== true;
  const options = nodeContainerOptions({
    ...container,
    key,
    node,
    volumes: listNodeVolumes(source),
    // Image rules are never removed, so a container that replaces this one mounts the store too.
    leaseHolder: selectRules(plan.loadImage, node).length > 0 ? plan.createdAt : undefined,
    mountedDirs: getMountedDirs(source),
    discoveryAddress: clusterNetwork(plan).discovery,
    etcd: findHostEtcd(plan)?.file,
    data: mountsData ? join(clusterDir, initialDataName) : undefined,
    hostMounts: selectRules(plan.mount, node),
  });
  return engine.isPodman ? adaptForPodman(engine, options, source) : options;
}

export function getMountedDirs({ clusterDir, node, plan }: ContainerSource): MountedDirs {
  return new MountedDirs(join(clusterDir, 'nodes', node.name), plan);
}
