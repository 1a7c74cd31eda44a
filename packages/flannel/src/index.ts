// The package's public exports.

// Networks
export { parseNetworkConfig } from './network-config.js';
export type { NetworkConfig } from './network-config.js';
export { formatSubnet, parseSubnet } from './subnet.js';
export type { Subnet } from './subnet.js';
// Leases
export { LeaseRegistry, defaultPrefix } from './lease-registry.js';
export type { Holder, Lease } from './lease.js';
export { claimSubnet } from './claim.js';
export type { ClaimOptions, Claimed } from './claim.js';
export { LeaseKeeper } from './lease-keeper.js';
export type { LeaseKeeperOptions } from './lease-keeper.js';
export type { LeaseChanges } from './lease-changes.js';
// Settings for containers
export { parseSubnetFile, subnetFileText } from './subnet-file.js';
export type { SubnetSettings } from './subnet-file.js';
export { dockerOptions } from './docker-options.js';
export type { DockerOptionsForm } from './docker-options.js';
// Errors
export { FlannelError } from './errors.js';
export type { FlannelErrorCode } from './errors.js';
