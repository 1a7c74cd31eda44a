// The exports for Corral's other packages.
export { startDashboard } from './server/server.js';
export type { RunningDashboard } from './server/server.js';
export type { ClusterSource } from './server/cluster-source.js';
export type { Discovery, StatusResponse } from './server/api-types.js';
