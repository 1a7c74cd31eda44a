// The entry point `@corral/images/docker-host`.
export {
  nodeEngineVariable,
  outerDockerHost,
  outerEngineVariable,
  pointsToNodeEngine,
} from '../engine/docker-host.js';
