// Docker API helpers for packages that run containers. dockerode is loaded only when a connection
// is opened.
export { createContainer, createNetwork } from './create.js';
export {
  connectEngine,
  engineErrorMessage,
  findEngine,
  engineStatusCode,
  processRuntimeRemedy,
} from './engine.js';
export type { Engine } from './engine.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `engineErrorMessage`. */
  engineErrorMessage as engineMessage,
  /** @deprecated Use `engineStatusCode`. */
  engineStatusCode as statusOf,
  /** @deprecated Use `processRuntimeRemedy`. */
  processRuntimeRemedy as withoutEngine,
} from './engine.js';
