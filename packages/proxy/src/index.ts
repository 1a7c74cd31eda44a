// The exports for Corral's other packages.
export { startProxy } from './proxy.js';
export { findPeers, runProxy } from './run-proxy.js';
export { etcdProxyProgram } from './config.js';
