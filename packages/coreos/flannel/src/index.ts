// The package's public exports.

// Networks
export { parseNetworkConfig } from './network-config.js';
export { formatSubnet } from './subnet.js';
// Leases
export { LeaseRegistry } from './lease-registry.js';
export { acquireSubnet } from './acquire-subnet.js';
// Settings for containers
// Errors
