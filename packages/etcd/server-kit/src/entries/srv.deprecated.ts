// Names that earlier releases of `@corral/server-kit/srv` exported.
export {
  /** @deprecated Use `discoverClusterBySrv`. */
  discoverClusterBySrv as srvCluster,
  /** @deprecated Use `resolveToSameAddresses`. */
  resolveToSameAddresses as sameAddresses,
  /** @deprecated Use `createSystemResolver`. */
  createSystemResolver as systemNames,
  /** @deprecated Use `DnsResolver`. */
  type DnsResolver as Names,
} from '../srv.js';
