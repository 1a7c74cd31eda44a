// The fleet helpers that the CLI needs in addition to `Cluster`.
export { withUnitType } from '@corral/fleet/client';
export { withoutFleetctlVariables } from '../../model/installation/installation.js';
export { fleetKeyPrefix, describeUnitLocation } from './fleet.js';
export { isInState, unitStates } from './units.js';
