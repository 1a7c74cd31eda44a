// Plain processes or containers: which of them a new cluster gets, and which provider and which access belong to
// a cluster that has them.
import type { Hint } from '@corral/kit';
import { findEngine } from '@corral/images/engine';
import { readInfo } from './docker/engine/control-groups.js';
import { DockerProvider } from './docker/provider.js';
import { engineVariables } from '../model/plan/cluster-plan.js';
import type { ClusterPlan, ClusterSpec, RuntimeKind } from '../model/plan/cluster-plan.js';
import { ProcessProvider } from './process/provider.js';
import type { ClusterState } from '../model/home/state.js';
import type { Environment, ClusterProvider } from '../model/runtime/provider.js';
import type { AccessOptions, NodeAccess } from './access/access.js';
import { DockerAccess } from './docker/access.js';
import { ProcessAccess } from './process/access.js';

/** `why` in a few words. */
export type ChosenRuntime = { readonly runtime: RuntimeKind; readonly why: string };

/**
 * When nobody said: containers where everything for them is there, else plain processes. Nothing is built or pulled for
 * it.
 */
export async function chooseRuntime(environment: Environment): Promise<ChosenRuntime> {
  const { engine, error } = await findEngine(environment);
  if (engine === undefined) {
    const why = {
      E_DOCKER_PERMISSION: 'no permission to use the Docker socket',
      E_DOCKER_OLD: 'the Docker daemon is too old',
    }[error.code as string];
    return {
      runtime: 'process',
      why: `${why ?? 'cannot connect to a Docker daemon'}; use --runtime docker for details`,
    };
  }
  if (!engine.isLocal) {
    return {
      runtime: 'process',
      why: `the Docker daemon at ${engine.address} is on another machine`,
    };
  }
  const { findNodeImage } = await import('@corral/images');
  const image = await findNodeImage(engine);
  if (image === undefined) {
    const why = 'container nodes need the node image: corral image build node' satisfies Hint;
    return { runtime: 'process', why };
  }
  const { CgroupDriver: driver } = await readInfo(engine);
  return driver === 'none'
    ? { runtime: 'process', why: 'the Docker daemon has no cgroup support' }
    : { runtime: 'docker', why: `found ${image}; use --runtime process for process nodes` };
}

/** `environment` says which engine a new cluster is made on; one that is there knows its own. */
export function providerOf(
  what: Pick<ClusterSpec | ClusterPlan, 'runtime'> & Pick<ClusterPlan, 'engine' | 'engineSettings'>,
  environment: Environment = {},
): ClusterProvider {
  if (what.runtime !== 'docker') return new ProcessProvider(environment);
  return new DockerProvider(engineVariables(what) ?? environment);
}

/** For a cluster whose plan cannot be read: what is left of it is removed wherever it may be. */
class UnknownProvider extends ProcessProvider {
  override async sweep(state: ClusterState, how?: { readonly remove: boolean }): Promise<void> {
    await super.sweep(state);
    if (how === undefined) return;
    const { engine } = await findEngine({});
    if (engine !== undefined) await new DockerProvider({}).sweep(state, how);
  }
}

/** A cluster whose plan cannot be read has nothing but its folder. */
export function providerOfState(state: ClusterState): ClusterProvider {
  try {
    return providerOf(state.readPlan());
  } catch {
    return new UnknownProvider();
  }
}

export function openAccess(options: AccessOptions): NodeAccess {
  return options.plan.runtime === 'docker' ? new DockerAccess(options) : new ProcessAccess(options);
}
