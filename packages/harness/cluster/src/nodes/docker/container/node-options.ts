// The dependencies and callbacks of a container node.
import type { Engine } from '@corral/images/engine';
import type { Clock } from '@corral/kit';
import type { ClusterPlan, ImageRule, NodePlan } from '../../../model/plan/cluster-plan.js';
import type { ClusterKey } from '../engine/labels.js';
import type { HostImage } from '../layer-program/protocol.js';

export type DockerNodeOptions = {
  readonly engine: Engine;
  readonly key: ClusterKey;
  readonly plan: ClusterPlan;
  readonly node: NodePlan;
  readonly nodes: () => readonly NodePlan[];
  /**
   * Returns the rules that say which images to load into nodes. Unlike the rules in `plan`, these include the
   * rules that were added while the cluster was running.
   */
  readonly imageRules: () => readonly ImageRule[] | undefined;
  /** Tries to put an image into the layer store, using a container from `nodeImage`. Never rejects. */
  readonly shareImage: (image: HostImage, nodeImage: string) => Promise<void>;
  readonly clusterDir: string;
  readonly image: () => Promise<string>;
  /** If set, this image is used instead of `image`. */
  readonly pinnedImage?: string | undefined;
  readonly ensureNetwork: () => Promise<void>;
  readonly getCaCert: () => Promise<string>;
  readonly publicKey: () => Promise<string>;
  /** Returns the scripts for disk, power and clock faults, by file name. */
  readonly machineFiles: () => Readonly<Record<string, string>>;
  /** Whether the container may be created. If not, it must already exist, because it holds data. */
  readonly isNew: () => boolean;
  /** Called after the node has started. A restart clears the node's link rules, so they must be reapplied. */
  readonly onStarted: (node: NodePlan) => Promise<void>;
  readonly onResumed: (node: NodePlan) => Promise<void>;
  /** Called with the node's new plan when its etcd is found to be reconfigured. Never rejects. */
  readonly onStoreChange: (node: NodePlan) => Promise<void>;
  readonly clock: Clock;
};
