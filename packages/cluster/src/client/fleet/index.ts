// The fleet helpers that the CLI needs in addition to the public API.
export { withUnitType } from '@corral/fleet/client';
export { withoutFleetctlVariables } from '../../model/installation/installation.js';
export { fleetKeyPrefix, describeUnitLocation } from './fleet.js';
export { isInState, unitStates } from './units.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `withoutFleetctlVariables`. */
  withoutFleetctlVariables as withoutFleetctl,
} from '../../model/installation/installation.js';
export {
  /** @deprecated Use `describeUnitLocation`. */
  describeUnitLocation as whereIs,
} from './fleet.js';
