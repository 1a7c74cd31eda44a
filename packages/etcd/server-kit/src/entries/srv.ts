// The entry point `@corral/server-kit/srv`.
export { createSystemResolver, discoverClusterBySrv, resolveToSameAddresses } from '../srv.js';
export type { DnsResolver, SrvOptions, SrvRecord } from '../srv.js';
