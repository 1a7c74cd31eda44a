// Names that earlier releases of `@corral/fleet` exported.
export type {
  /** @deprecated Use `UnitLocation`. */
  UnitLocation as UnitPlace,
} from './api/extensions.js';
export {
  /** @deprecated Use `validateUnitName`. */
  validateUnitName as unitNameProblem,
} from './model/unit-name.js';
export {
  /** @deprecated Use `validateUnit`. */
  validateUnit as unitProblem,
} from './model/validation.js';
export {
  /** @deprecated Use `AgentRegistry`. */
  AgentRegistry as Presence,
} from './registry/agent-registry.js';
export type {
  /** @deprecated Use `SchedulingState`. */
  SchedulingState as Assignments,
} from './model/snapshot.js';
