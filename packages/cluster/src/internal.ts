// Exports for Corral's other packages. They may change in any release.
export {
  findProxyVariable,
  noProxyChanges,
  noProxyWithoutNodes,
  withNoProxy,
} from './client/no-proxy.js';
export type { Environment } from './model/runtime/provider.js';
