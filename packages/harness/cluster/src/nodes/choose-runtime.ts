// Chooses the runtime (processes or containers) of a new cluster, and creates the provider and the
// node access that match a cluster's runtime.
import { tryOrUndefined } from '@corral/kit';
import type { Hint } from '@corral/kit';
import { findEngine } from '@corral/images/engine';
import { findEngineForNodes } from './docker/engine/usable-engine.js';
import { DockerProvider } from './docker/provider.js';
import { engineVariables } from '../model/plan/cluster-plan.js';
import type { ClusterPlan, ClusterSpec, RuntimeKind } from '../model/plan/cluster-plan.js';
import { BareProvider } from './bare/provider.js';
import { ProcessProvider } from './process/provider.js';
import type { ClusterState } from '../model/state/cluster-state.js';
import type { Environment, ClusterProvider } from '../model/runtime/provider.js';
import type { AccessOptions, NodeAccess } from './access/access.js';
import { DockerAccess } from './docker/access.js';
import { ProcessAccess } from './process/access.js';

/** The result of `chooseRuntime`. `why` is a short reason for the choice. */
export type ChosenRuntime = { readonly runtime: RuntimeKind; readonly why: string };

/** Returns the runtime to use if the cluster spec does not name one. */
export function defaultRuntime(): RuntimeKind {
  return process.platform === 'linux' ? 'process' : 'docker';
}

/**
 * Chooses the runtime of a new cluster, and prefers containers if all their requirements are met. Does not
 * build or pull an image. Systems other than Linux always get containers, and the boot then reports any
 * missing requirement. With `mayUpdateImage`, the node image of an earlier Corral build is enough, because
 * the boot only has to replace the programs in that image.
 */
export async function chooseRuntime(
  environment: Environment,
  { mayUpdateImage = false } = {},
): Promise<ChosenRuntime> {
  if (defaultRuntime() === 'docker') return { runtime: 'docker', why: 'process nodes need Linux' };
  const { engine, obstacle } = await findEngineForNodes(environment);
  if (engine === undefined) return { runtime: 'process', why: obstacle };
  const { findNodeImage, listImages } = await import('@corral/images');
  const findEarlierImage = async (): Promise<string | undefined> => {
    // The image may lack the tag `latest`, which tests and `up --dev` do not set.
    const images = await listImages(engine);
    return images.find(({ name }) => name === 'node')?.references.at(-1);
  };
  const image =
    (await findNodeImage(engine)) ?? (mayUpdateImage ? await findEarlierImage() : undefined);
  if (image === undefined) {
    const reason = 'container nodes need the node image: corral image build node' satisfies Hint;
    return { runtime: 'process', why: reason };
  }
  return { runtime: 'docker', why: `found ${image}; use --runtime process for process nodes` };
}

/**
 * Fills in the default runtime if the spec names none. On Linux the runtime stays unset, so that the commands
 * that Corral suggests do not name a runtime either.
 */
export function withDefaultRuntime(spec: ClusterSpec): ClusterSpec {
  const runtime = spec.runtime ?? defaultRuntime();
  return runtime === 'process' ? spec : { ...spec, runtime };
}

/**
 * Creates the provider for the cluster's runtime. `environment` selects the Docker daemon of a new cluster.
 * An existing cluster uses the daemon that is recorded in its plan.
 */
export function createProvider(
  cluster: Pick<ClusterSpec | ClusterPlan, 'runtime'> &
    Pick<ClusterSpec, 'isBare'> &
    Pick<ClusterPlan, 'engine' | 'engineSettings'>,
  environment: Environment = {},
): ClusterProvider {
  if (cluster.isBare === true) return new BareProvider(environment);
  if (cluster.runtime !== 'docker') return new ProcessProvider(environment);
  return new DockerProvider(engineVariables(cluster) ?? environment);
}

/**
 * Used when a cluster's plan cannot be read. Its runtime is then unknown, so this cleans up both
 * processes and containers.
 */
class FallbackProvider extends ProcessProvider {
  override async sweep(state: ClusterState, options?: { readonly remove: boolean }): Promise<void> {
    await super.sweep(state);
    if (options === undefined) return;
    const { engine } = await findEngine({});
    if (engine !== undefined) await new DockerProvider({}).sweep(state, options);
  }
}

export function createProviderFromState(state: ClusterState): ClusterProvider {
  return tryOrUndefined(() => createProvider(state.readPlan())) ?? new FallbackProvider();
}

export function openAccess(options: AccessOptions): NodeAccess {
  return options.plan.runtime === 'docker' ? new DockerAccess(options) : new ProcessAccess(options);
}
