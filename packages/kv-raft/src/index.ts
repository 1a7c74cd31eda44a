// The package's public API.
export { startEmbeddedStore } from './embedded.js';
export { startMember } from './server.js';
export type { RunningMember } from './server.js';
export { readConfig } from './config/config.js';
