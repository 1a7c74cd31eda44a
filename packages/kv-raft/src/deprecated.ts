// Names that earlier releases of `@corral/kv-raft` exported.
export type {
  /** @deprecated Use `ProxyFallback`. */
  ProxyFallback as BecomesProxy,
} from './server.js';
export type {
  /** @deprecated Use `FailoverMode`. */
  FailoverMode as Failover,
} from './config/failover.js';
