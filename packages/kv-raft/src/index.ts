// The exports for Corral's other packages.
export { startEmbeddedStore } from './embedded.js';
export { startMember } from './server.js';
export type { RunningMember } from './server.js';
export { readConfig } from './config/config.js';
