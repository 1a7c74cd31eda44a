// The package's public API.

// Units
export { isTemplate, splitUnitName, validateUnitName } from './model/unit-name.js';
export type { UnitName } from './model/unit-name.js';
export { parseUnitText, unitFile } from './model/unit-text.js';
export type { UnitFile, UnitOption } from './model/unit-text.js';
export { readRequirements, unknownRequirements } from './model/requirements.js';
export type { Requirements } from './model/requirements.js';
export { parsePattern } from './model/pattern.js';
export type { Pattern } from './model/pattern.js';
export { validateUnit } from './model/validation.js';
export { FleetError } from './model/errors.js';
export type { FleetErrorCode } from './model/errors.js';

// The registry
export { Registry, defaultKeyPrefix } from './registry/registry.js';
export type { NewUnit, RegistryOptions } from './registry/registry.js';
export { Placements } from './registry/placements.js';
export { AgentRegistry } from './registry/agent-registry.js';
export { currentState, targetStates } from './model/snapshot.js';
export type {
  SchedulingState,
  Job,
  Lease,
  Machine,
  Snapshot,
  StartRequest,
  TargetState,
  UnitState,
} from './model/snapshot.js';

// The engine
export { explainUnit } from './engine/explain.js';
export type { Explanation } from './engine/explain.js';

// The daemon
export { Fleetd } from './fleetd/daemon.js';
export type { FleetdOptions } from './fleetd/daemon.js';

// The HTTP API
export { createFleetApi } from './api/server.js';
export type { FleetApiOptions } from './api/server.js';
export type { UnitLocation, UnitReports } from './api/extensions.js';
