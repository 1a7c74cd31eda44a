// Names that earlier releases of `@corral/flannel` exported.
export type {
  /** @deprecated Use `LeaseHolder`. */
  LeaseHolder as Holder,
} from './lease.js';
export {
  /** @deprecated Use `AcquireSubnetResult`. */
  type AcquireSubnetResult as Claimed,
  /** @deprecated Use `acquireSubnet`. */
  acquireSubnet as claimSubnet,
  /** @deprecated Use `AcquireSubnetOptions`. */
  type AcquireSubnetOptions as ClaimOptions,
} from './acquire-subnet.js';
export {
  /** @deprecated Use `LeaseManager`. */
  LeaseManager as LeaseKeeper,
  /** @deprecated Use `LeaseManagerOptions`. */
  type LeaseManagerOptions as LeaseKeeperOptions,
} from './lease-manager.js';
export {
  /** @deprecated Use `DockerOptionsFormat`. */
  type DockerOptionsFormat as DockerOptionsForm,
  /** @deprecated Use `formatDockerOptions`. */
  formatDockerOptions as dockerOptions,
} from './docker-options.js';
export {
  /** @deprecated Use `formatSubnetFile`. */
  formatSubnetFile as subnetFileText,
} from './subnet-file.js';
