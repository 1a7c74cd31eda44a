// Names that earlier releases of `@corral/store` exported.
export type {
  /** @deprecated Use `WatchRejected`. */
  WatchRejected as WatchRefused,
} from './store.js';
