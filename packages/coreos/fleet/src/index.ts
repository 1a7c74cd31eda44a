// The exports for Corral's other packages.

// Units
export { parseUnitText, unitFile } from './model/unit-text.js';
export { readRequirements } from './model/requirements.js';

// The registry
export { Registry } from './registry/registry.js';
export type { Job, Snapshot, TargetState } from './model/snapshot.js';

// The engine

// The daemon
export { Fleetd } from './fleetd/daemon.js';

// The HTTP API
