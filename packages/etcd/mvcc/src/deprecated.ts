// Names that earlier releases of `@corral/mvcc` exported.
export {
  /** @deprecated Use `anonymous`. */
  anonymous as nobody,
  /** @deprecated Use `Requester`. */
  type Requester as Asker,
  /** @deprecated Use `AccessType`. */
  type AccessType as Right,
} from './auth/records.js';
export type {
  /** @deprecated Use `WatchReadResult`. */
  WatchReadResult as WatchReading,
} from './watch/watch-hub.js';
export {
  /** @deprecated Use `errorResult`. */
  errorResult as refused,
  /** @deprecated Use `ErrorResult`. */
  type ErrorResult as Refused,
} from './requests/errors.js';
export {
  /** @deprecated Use `PermissionChecker`. */
  PermissionChecker as Access,
} from './auth/permission-checker.js';
