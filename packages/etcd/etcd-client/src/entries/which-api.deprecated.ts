// Names that earlier releases of `@corral/etcd-client/which-api` exported.
export {
  /** @deprecated Use `selectApi`. */
  selectApi as apiOf,
  /** @deprecated Use `canFallBackToV3`. */
  canFallBackToV3 as servesForV3,
  /** @deprecated Use `isOfflineCommand`. */
  isOfflineCommand as needsNoStore,
} from '../etcdctl/select-api.js';
