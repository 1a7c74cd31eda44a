// The package's public API.
export { startDashboard } from './server/server.js';
export type { DashboardOptions, RunningDashboard } from './server/server.js';
export type { ClusterSource } from './server/cluster-source.js';
export type {
  Discovery,
  FaultRequest,
  Locks,
  ErrorResponse,
  StatusResponse,
} from './server/api-types.js';

// Deprecated aliases for names that earlier releases exported.
export type {
  /** @deprecated Use `ClusterSource`. */
  ClusterSource as Source,
} from './server/cluster-source.js';
export type {
  /** @deprecated Use `FaultRequest`. */
  FaultRequest as FaultOrder,
  /** @deprecated Use `ErrorResponse`. */
  ErrorResponse as Refusal,
  /** @deprecated Use `StatusResponse`. */
  StatusResponse as Standing,
} from './server/api-types.js';
