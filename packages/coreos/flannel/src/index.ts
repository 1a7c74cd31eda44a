// The package's public exports.

// Networks
export { parseNetworkConfig } from './network-config.js';
export type { NetworkConfig } from './network-config.js';
export { formatSubnet, parseSubnet } from './subnet.js';
export type { Subnet } from './subnet.js';
// Leases
export { defaultPrefix } from './default-prefix.js';
export { LeaseRegistry } from './lease-registry.js';
export type { LeaseHolder, Lease } from './lease.js';
export { acquireSubnet } from './acquire-subnet.js';
export type { AcquireSubnetOptions, AcquireSubnetResult } from './acquire-subnet.js';
export { LeaseManager } from './lease-manager.js';
export type { LeaseManagerOptions } from './lease-manager.js';
export type { LeaseChanges } from './lease-changes.js';
// Settings for containers
export { parseSubnetFile, formatSubnetFile } from './subnet-file.js';
export type { SubnetSettings } from './subnet-file.js';
export { formatDockerOptions } from './docker-options.js';
export type { DockerOptionsFormat } from './docker-options.js';
// Errors
export { FlannelError } from './errors.js';
export type { FlannelErrorCode } from './errors.js';
