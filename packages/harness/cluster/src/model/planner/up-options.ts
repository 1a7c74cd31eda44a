// The options of a boot and of an added node, and the progress events that they report.
import type { Step } from '@corral/kit';
import type { CloudConfigFile, ClusterSpec } from '../plan/cluster-plan.js';
import type { Environment } from '../runtime/provider.js';

export type PartialSpec = Partial<ClusterSpec> & {
  /** The path of a cluster file, as for `corral up --config`. The other fields override it. */
  readonly config?: string;
};

export type UpOptions = {
  readonly home: string;
  readonly spec: ClusterSpec;
  readonly onProgress?: (progress: Progress) => void;
  readonly signal?: AbortSignal;
  /** If false, never pulls from a registry, even if the node image cannot be built without that. */
  readonly pull?: boolean | undefined;
  /** If the boot fails, leaves the cluster stopped instead of removing it. */
  readonly keepOnFailure?: boolean;
  /** If true, the cluster is removed when this process exits, and the runs that it started are ended. */
  readonly isTemporary?: boolean;
  /** The directory to record as the origin of a new cluster. Defaults to the current directory. */
  readonly bootDir?: string;
  /** Selects the Docker daemon, through the same variables as the docker CLI (DOCKER_HOST and so on). */
  readonly environment?: Environment;
};

export type AddNodeOptions = {
  /** A cloud-config for this node alone. By default, the node gets the file of its role. */
  readonly cloudConfig?: CloudConfigFile | undefined;
  /** Reports unknown keys in `cloudConfig` as warnings instead of errors. */
  readonly ignoreUnknown?: boolean | undefined;
  readonly user?: string | undefined;
  readonly onProgress?: (progress: Progress) => void;
  readonly signal?: AbortSignal;
};

export type Progress = Step | { readonly kind: 'warning'; readonly text: string };
