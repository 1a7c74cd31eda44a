// The public API of the proxy package.
export { startProxy } from './proxy.js';
export { findPeers, runProxy } from './run-proxy.js';
export { etcdProxyProgram } from './config.js';
