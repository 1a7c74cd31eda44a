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
