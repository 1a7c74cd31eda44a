// The public API of the proxy package.
export { startProxy } from './proxy.js';
export type { ProxyOptions, RunningProxy } from './proxy.js';
export { ProxyError } from './saved-cluster.js';
export { findPeers, runProxy } from './run-proxy.js';
export type { RunProxyOptions } from './run-proxy.js';
export { etcdProxyProgram } from './config.js';

// Deprecated aliases for names that earlier releases exported.
export type {
  /** @deprecated Use `RunProxyOptions`. */
  RunProxyOptions as RunOptions,
} from './run-proxy.js';
export {
  /** @deprecated Use `etcdProxyProgram`. */
  etcdProxyProgram as etcdProxy,
} from './config.js';
