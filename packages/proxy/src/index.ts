// The public API of the proxy package.
export { startProxy } from './proxy.js';
export type { ProxyOptions, RunningProxy } from './proxy.js';
export { ProxyError } from './saved-cluster.js';
export { findPeers, runProxy } from './run-proxy.js';
export type { RunProxyOptions } from './run-proxy.js';
export { etcdProxyProgram } from './config.js';
