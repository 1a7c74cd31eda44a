// Names that earlier releases of `@corral/mvcc/testing` exported.
export {
  /** @deprecated Use `isKeyInRange`. */
  isKeyInRange as isIn,
} from './naive-store.js';
