// Names that earlier releases of `@corral/kit/temporary` exported.
export {
  /** @deprecated Use `makeTempDir`. */
  makeTempDir as makeTemporary,
  /** @deprecated Use `listAbandonedTempDirs`. */
  listAbandonedTempDirs as listAbandoned,
  /** @deprecated Use `removeTempDir`. */
  removeTempDir as removeTemporary,
} from '../files/temporary.js';
