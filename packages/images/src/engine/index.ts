// Docker API helpers for packages that run containers. dockerode is loaded only when a connection
// is opened.
export { createContainer, createNetwork } from './create.js';
export { connectEngine, engineErrorMessage, findEngine, engineStatusCode } from './engine.js';
export type { Engine } from './engine.js';
export { isRootless, readEngineInfo, runsInVm } from './engine-info.js';
export type { EngineInfo } from './engine-info.js';
export { isLinuxHost, processRuntimeRemedy } from './host-system.js';
export { shortenImageReference } from './image-reference.js';
export * from './deprecated.js';
