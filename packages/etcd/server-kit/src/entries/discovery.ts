// The entry point `@corral/server-kit/discovery`.
export { joinDiscovery, waitForDiscoveredCluster } from '../discovery-client.js';
export type { DiscoveryOptions, DiscoveryResult } from '../discovery-client.js';
