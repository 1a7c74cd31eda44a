// Names that earlier releases of `@corral/images/engine` exported.
export {
  /** @deprecated Use `engineErrorMessage`. */
  engineErrorMessage as engineMessage,
  /** @deprecated Use `engineStatusCode`. */
  engineStatusCode as statusOf,
} from './engine.js';
export {
  /** @deprecated Use `runsInVm`, which also detects a virtual machine on Linux. */
  needsVm as isEngineInVm,
  /** @deprecated Use `processRuntimeRemedy`. */
  processRuntimeRemedy as withoutEngine,
} from './host-system.js';
