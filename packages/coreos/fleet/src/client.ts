// The API for programs that control a fleet from outside. Importing it does not load the daemon.
export { readCommandLine } from './fleetctl/cli/command-line.js';
export { runFleetctl, helpOrVersionText } from './fleetctl/run.js';
export type { MachineRunner } from './fleetctl/cli/context.js';
export { Registry, defaultKeyPrefix } from './registry/registry.js';
export { explainUnit } from './engine/explain.js';
export { FleetError } from './model/errors.js';
export { splitUnitName, withUnitType } from './model/unit-name.js';
export { parseUnitText } from './model/unit-text.js';
export type { UnitOption } from './model/unit-text.js';
export type { Job, Snapshot, TargetState } from './model/snapshot.js';
