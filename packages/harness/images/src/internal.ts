// Exports for Corral's other packages. They may change in any release.
export { isRootless, readEngineInfo, runsInVm } from './engine/engine-info.js';
export type { EngineInfo } from './engine/engine-info.js';
export { isLinuxHost, processRuntimeAdvice } from './engine/host-system.js';
export { shortenImageReference } from './engine/image-reference.js';
export { requestEngine } from './engine/request.js';
