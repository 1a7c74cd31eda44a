// Names that earlier releases of `@corral/fleet/client` exported.
export {
  /** @deprecated Use `helpOrVersionText`. */
  helpOrVersionText as told,
} from './fleetctl/run.js';
export type {
  /** @deprecated Use `MachineRunner`. */
  MachineRunner as Reach,
} from './fleetctl/cli/context.js';
