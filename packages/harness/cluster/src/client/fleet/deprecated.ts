// Names that earlier releases of `@corral/cluster/fleet` exported.
export {
  /** @deprecated Use `withoutFleetctlVariables`. */
  withoutFleetctlVariables as withoutFleetctl,
} from '../../model/installation/installation.js';
export {
  /** @deprecated Use `describeUnitLocation`. */
  describeUnitLocation as whereIs,
} from './fleet.js';
