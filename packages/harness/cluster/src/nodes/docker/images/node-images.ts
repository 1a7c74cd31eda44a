// Gives one node the images of `--load-image` each time that Corral starts it.
import type Docker from 'dockerode';
import { errorMessage } from '@corral/kit';
import { selectRules } from '../../../model/plan/node-rules.js';
import type { ArchiveFile } from '../archive/tar.js';
import type { DockerNodeOptions } from '../container/node-options.js';
import { leaseHolderLabel, resourceName } from '../engine/labels.js';
import { loadBootImages, renderImageReceiver } from './boot-images.js';
import { findHostImage } from './host-images.js';

export type ImageDelivery = {
  /** The files to copy into the container before it starts. */
  readonly files: readonly ArchiveFile[];
  /** Call this after the container has started. Resolves once the node has its images. Throws ClusterError. */
  readonly complete: () => Promise<void>;
};

export class NodeImages {
  /** Why the node lacks an image since its last start. */
  warnings: readonly string[] = [];
  readonly #options: DockerNodeOptions;
  #pendingCount = 0;

  constructor(options: DockerNodeOptions) {
    this.#options = options;
  }

  get isLoading(): boolean {
    return this.#pendingCount > 0;
  }

  /**
   * Prepares the next start of the node, whose container is `info` if it exists. Returns undefined if the node
   * gets no images.
   */
  async prepare(
    info: Docker.ContainerInspectInfo | undefined,
    isHealing: boolean,
  ): Promise<ImageDelivery | undefined> {
    const { engine, key, plan, node, imageRules, shareImage } = this.#options;
    const names = selectRules(imageRules(), node).map(({ image }) => image);
    if (names.length === 0) return undefined;
    const warnings: string[] = [];
    const failOrWarn = (error: unknown): undefined => {
      if (info === undefined && this.#options.isNew()) throw error;
      // After the first boot, only warn. A missing image must not prevent access to the node's data.
      warnings.push(errorMessage(error));
    };
    const platforms = node.compose?.imagePlatforms;
    const hostImages = await Promise.all(
      names.map((name) => findHostImage(engine, name, platforms?.[name]).catch(failOrWarn)),
    );
    // A healed node keeps the images that it has, so it does not wait for a newer build to be stored. The
    // container of an older release, or one that got its first image rule later, cannot see the store.
    if (!isHealing && (info === undefined || leaseHolderLabel in info.Config.Labels)) {
      const nodeImage = info?.Image ?? this.#options.pinnedImage ?? (await this.#options.image());
      for (const image of hostImages)
        if (image !== undefined) await this.#track(shareImage(image, nodeImage));
    }
    const files = renderImageReceiver({
      holder: plan.createdAt,
      images: names.map((name, index) => ({ name, id: hostImages[index]?.id })),
      keepsExisting: isHealing,
    });
    const container = resourceName(key, node.name);
    const destination = { engine, node: node.name, container, platforms, keepsExisting: isHealing };
    const complete = async (): Promise<void> => {
      this.warnings = [];
      await this.#track(loadBootImages(destination, names)).catch(failOrWarn);
      this.warnings = [...new Set(warnings)];
    };
    return { files, complete };
  }

  async #track(work: Promise<void>): Promise<void> {
    this.#pendingCount += 1;
    await work.finally(() => (this.#pendingCount -= 1));
  }
}
