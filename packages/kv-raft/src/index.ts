// The package's public API.
export { startEmbeddedStore } from './embedded.js';
export type { EmbeddedStore } from './embedded.js';
export { startMember } from './server.js';
export type { ProxyFallback, RunningMember } from './server.js';
export type { StartOptions } from './bootstrap/start-options.js';
export { readConfig } from './config/config.js';
export type { FailoverMode } from './config/failover.js';
export type { ConfigResult, ServerConfig } from './config/config.js';
