// Names that earlier releases of `@corral/cluster/errors` exported.
export {
  /** @deprecated Use `hasErrorCode`. */
  hasErrorCode as isCode,
} from '@corral/kit';
