// Names that earlier releases of `@corral/server-kit/discovery` exported.
export {
  /** @deprecated Use `waitForDiscoveredCluster`. */
  waitForDiscoveredCluster as readDiscovery,
} from '../discovery-client.js';
