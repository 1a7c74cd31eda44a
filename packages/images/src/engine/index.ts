// Docker API helpers for packages that run containers. dockerode is loaded only when a connection
// is opened.
export { createContainer, createNetwork } from './create.js';
export { connectEngine, engineErrorMessage, findEngine, engineStatusCode } from './engine.js';
export type { Engine } from './engine.js';
export { isRootless, readEngineInfo, runsInVm } from './engine-info.js';
export type { EngineInfo } from './engine-info.js';
export { isLinuxHost, processRuntimeRemedy } from './host-system.js';
export { shortenImageReference } from './image-reference.js';

// Deprecated aliases for names that earlier releases exported.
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
