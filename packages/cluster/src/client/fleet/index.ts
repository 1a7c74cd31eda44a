// The fleet helpers that the CLI needs in addition to the public API.
export { withUnitType } from '@corral/fleet/client';
export { withoutFleetctl } from '../../model/programs/installation.js';
export { fleetKeyPrefix, whereIs } from './fleet.js';
export { isInState, unitStates } from './units.js';
