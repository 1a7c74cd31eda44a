// The exports for Corral's other packages.

// Networks
export { parseNetworkConfig } from './network-config.js';
export { formatSubnet } from './subnet.js';
// Leases
export { LeaseRegistry } from './lease-registry.js';
export { acquireSubnet } from './acquire-subnet.js';
// Settings for containers
// Errors
