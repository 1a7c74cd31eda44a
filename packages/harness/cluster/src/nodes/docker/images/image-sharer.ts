// Puts a cluster's images into the layer store and leases them, once for all of the cluster's nodes.
import type { Engine } from '@corral/images/engine';
import { errorMessage } from '@corral/kit';
import type { Logger } from '@corral/kit';
import { clusterLabels } from '../engine/labels.js';
import type { ClusterKey } from '../engine/labels.js';
import { withImageExports } from './partial-export.js';
import type { HostImage } from '../layer-program/protocol.js';
import { withLayerStore } from './layer-store.js';
import { unusedBytesMax } from './removal-plan.js';
import { removeSharedLayers } from './shared-layers.js';

export type ImageSharerOptions = {
  readonly engine: Engine;
  readonly key: ClusterKey;
  /** The cluster's identity in leases. See `leaseHolderLabel`. */
  readonly holder: string;
  readonly ensureNetwork: () => Promise<void>;
  readonly logger: Logger;
};

export class ImageSharer {
  readonly #options: ImageSharerOptions;
  /** The finished and pending attempts, by image ID. Each resolves once nodes can use its result. */
  readonly #attempts = new Map<string, Promise<void>>();
  /** Each resolves once the container of an attempt is gone. */
  readonly #cleanups: Promise<void>[] = [];
  readonly #closing = new AbortController();

  constructor(options: ImageSharerOptions) {
    this.#options = options;
  }

  /** Never rejects. After a failure, the nodes do not find the image in the store, and get a copy instead. */
  share(image: HostImage, nodeImage: string): Promise<void> {
    return this.#attempts.getOrInsertComputed(image.id, () => {
      const leased: PromiseWithResolvers<void> = Promise.withResolvers();
      const finished = this.#share(image, nodeImage, leased.resolve).catch((error: unknown) => {
        const fields = { image: image.name, error: errorMessage(error) };
        this.#options.logger.warn('cannot share the layers of an image, so nodes copy it', fields);
      });
      this.#cleanups.push(finished);
      return Promise.race([leased.promise, finished]);
    });
  }

  /** Interrupts the pending attempts, and resolves once their containers are gone. */
  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all(this.#cleanups);
  }

  /** Calls `onLeased` if the image is already stored, because the nodes then need nothing else. */
  async #share(image: HostImage, nodeImage: string, onLeased: () => void): Promise<void> {
    const { engine, key, holder, ensureNetwork, logger } = this.#options;
    const { signal } = this.#closing;
    signal.throwIfAborted();
    const access = { engine, nodeImage, labels: clusterLabels(key), signal };
    const storeBytes = await withLayerStore({ ...access, purpose: 'fill' }, async (run) => {
      // The network keeps the lease valid until the first node exists.
      await ensureNetwork();
      const { isStored, storedLayerCount } = await run('lease', { holder, image });
      if (isStored) {
        onLeased();
        return undefined;
      }
      return withImageExports(engine, signal, (send) =>
        send(image, storedLayerCount, (archive) => run('fill', image, archive)),
      );
    });
    if (storeBytes === undefined || storeBytes <= unusedBytesMax) return;
    await removeSharedLayers(engine, 'excess', { signal, nodeImage }).catch((error: unknown) => {
      logger.warn('cannot remove unused image layers', { error: errorMessage(error) });
    });
  }
}
