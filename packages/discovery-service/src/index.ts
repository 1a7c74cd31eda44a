// The exports for Corral's other packages.
export { startDiscoveryService } from './server.js';
export type { DiscoveryServiceOptions, RunningDiscoveryService } from './server.js';
