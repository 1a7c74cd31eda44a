// The entry point `@corral/cluster/errors`.
export { ClusterError, exitCodes, hasErrorCode } from '../model/errors.js';
export type { ClusterErrorCode } from '../model/errors.js';
