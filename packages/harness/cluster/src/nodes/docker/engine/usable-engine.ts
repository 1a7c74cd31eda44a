// Checks whether the Docker daemon can run container nodes.
import { findEngine } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { readEngineInfo } from '@corral/images';
import type { Environment } from '../../../model/runtime/provider.js';

/** Returns the Docker daemon if it can run nodes once it has their image, and otherwise a short reason. */
export async function findEngineForNodes(
  environment: Environment,
): Promise<
  | { readonly engine: Engine; readonly obstacle?: undefined }
  | { readonly engine?: undefined; readonly obstacle: string }
> {
  const { engine, error } = await findEngine(environment);
  if (engine === undefined) {
    const reason = {
      E_DOCKER_PERMISSION: 'no permission to use the Docker socket',
      E_DOCKER_OLD: 'the Docker daemon is too old',
    }[error.code as string];
    return {
      obstacle: `${reason ?? 'cannot connect to a Docker daemon'}; use --runtime docker for details`,
    };
  }
  if (!engine.isLocal)
    return { obstacle: `the Docker daemon at ${engine.address} is on another machine` };
  const { explainUnreachableNodes } = await import('./reachability.js');
  const obstacle = await explainUnreachableNodes(engine);
  if (obstacle !== undefined) return { obstacle };
  const { CgroupDriver: driver } = await readEngineInfo(engine);
  return driver === 'none' ? { obstacle: 'the Docker daemon has no cgroup support' } : { engine };
}
