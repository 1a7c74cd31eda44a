// The entry point `@corral/etcd-client/open-keys`.
export {
  createCommandPrefixer,
  etcdctlCommandVariable,
  fetchGuestPermissions,
  gatewayWarning,
  unprotectedKeyWarnings,
  v2Warnings,
  v3Warnings,
} from '../both-apis/unprotected-keys.js';
export type { CommandPrefixer } from '../both-apis/unprotected-keys.js';
