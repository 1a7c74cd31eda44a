// Creates a node's container and provides its configuration files. They arrive through a mounted
// directory at the first start, and are copied into the container before later starts.
import { join } from 'node:path';
import type Docker from 'dockerode';
import { createContainer } from '@corral/images/engine';
import { fetchCommand, initialDataName } from '../../../model/plan/initial-data.js';
import { etcdCommand } from '../../../model/store-settings/etcd-plan.js';
import { storeDropIn, storeDropInPath } from '../../../model/store-settings/store-unit.js';
import { engineName, givenImageLabel } from '../engine/labels.js';
import { MountedFolders } from './mounted.js';
import { nodeContainer } from './node-container.js';
import { nodeFiles, unitFiles } from './node-files.js';
import type { DockerNodeOptions } from './node-options.js';
import { forPodman } from './podman.js';
import { nodeError, removeContainer } from '../engine/removal.js';
import { tarOf } from '../archive/tar.js';

export class NodeMaker {
  readonly name: string;
  readonly volume: string;
  readonly folders: MountedFolders;
  readonly #options: DockerNodeOptions;

  constructor(options: DockerNodeOptions) {
    const { key, node, folder: clusterDir } = options;
    this.#options = options;
    this.name = engineName(key, node.name);
    this.volume = engineName(key, `${node.name}-docker`);
    this.folders = new MountedFolders(join(clusterDir, 'nodes', node.name));
  }

  /**
   * Creates the container, replacing `existing`, which never ran and so holds no data. Unless
   * `image` is set, keeps the image that the node was pinned to.
   */
  async makeAnew(existing: Docker.ContainerInspectInfo | undefined, image?: string): Promise<void> {
    const { engine, givenImage: pinnedImage } = this.#options;
    const selectedImage = image ?? existing?.Config.Labels[givenImageLabel] ?? pinnedImage;
    if (existing !== undefined) await removeContainer(engine, this.name);
    await this.make(this.name, selectedImage);
  }

  /** Creates a container from `pinnedImage`, or by default from the image that matches this copy of Corral. */
  async make(name: string, pinnedImage: string | undefined): Promise<Docker.Container> {
    const { engine, key, network: ensureNetwork, node, plan, folder: clusterDir } = this.#options;
    const configFiles = await this.#configFiles();
    const image = pinnedImage ?? (await this.#options.image());
    await this.folders.give([...configFiles, ...unitFiles(node)]);
    const options = nodeContainer({
      key,
      node,
      image,
      isGiven: pinnedImage !== undefined,
      name,
      volume: this.volume,
      folders: this.folders,
      etcd: plan.etcd?.file,
      data: plan.data && join(clusterDir, initialDataName),
    });
    await ensureNetwork();
    const engineOptions = engine.isPodman
      ? await forPodman(engine, options, this.#options)
      : options;
    return createContainer(engine, engineOptions).catch((error: unknown) => {
      throw nodeError(node.name, 'created', error);
    });
  }

  /**
   * Copies the current configuration files into the container. The cloud-config is applied at each
   * boot, and may have changed since the last one.
   */
  async giveAgain(container: Docker.Container): Promise<void> {
    const { node } = this.#options;
    const dropIn = {
      path: storeDropInPath,
      text: storeDropIn(node, this.#command, this.#preStartCommand),
    };
    const files = await tarOf([...(await this.#configFiles()), dropIn]);
    await container.putArchive(files, { path: '/' }).catch((error: unknown) => {
      throw nodeError(node.name, 'given its cloud-config', error);
    });
  }

  async #configFiles(): Promise<ReturnType<typeof nodeFiles>> {
    const { node, authority: getCaCert, publicKey } = this.#options;
    return nodeFiles({
      node,
      command: this.#command,
      before: this.#preStartCommand,
      authority: await getCaCert(),
      publicKey: await publicKey(),
    });
  }

  get #preStartCommand(): string {
    return fetchCommand(this.#options.plan, this.#options.node);
  }

  get #command(): readonly string[] {
    const { plan, node, nodes } = this.#options;
    return etcdCommand(plan, node, nodes());
  }
}
