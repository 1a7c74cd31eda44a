// The package's public API.
export { startDashboard } from './server/server.js';
export type { DashboardOptions, RunningDashboard } from './server/server.js';
export type { Source } from './server/source.js';
export type { Discovery, FaultOrder, Locks, Refusal, Standing } from './server/wire.js';
