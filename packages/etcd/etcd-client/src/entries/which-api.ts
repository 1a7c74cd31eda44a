// The entry point `@corral/etcd-client/which-api`.
export { canFallBackToV3, isOfflineCommand, selectApi } from '../etcdctl/select-api.js';
export type { Api } from '../etcdctl/select-api.js';
