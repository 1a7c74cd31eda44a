// The public API of the discovery-service package.
export { startDiscoveryService } from './server.js';
export type { DiscoveryServiceOptions, RunningDiscoveryService } from './server.js';
