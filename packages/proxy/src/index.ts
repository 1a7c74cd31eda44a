// The public API of the proxy package.
export { startProxy } from './proxy.js';
export type { ProxyOptions, RunningProxy } from './proxy.js';
export { ProxyError } from './directory.js';
export { findPeers, runProxy } from './run-proxy.js';
export type { RunOptions } from './run-proxy.js';
export { etcdProxy } from './config.js';
