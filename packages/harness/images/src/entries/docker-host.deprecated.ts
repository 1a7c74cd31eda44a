// Names that earlier releases of `@corral/images/docker-host` exported.
export {
  /** @deprecated Use `pointsToNodeEngine`. */
  pointsToNodeEngine as leadsIntoNode,
} from '../engine/docker-host.js';
