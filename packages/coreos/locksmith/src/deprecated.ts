// Names that earlier releases of `@corral/locksmith` exported.
export type {
  /** @deprecated Use `LockResult`. */
  LockResult as Locked,
} from './reboot-lock.js';
export {
  /** @deprecated Use `currentOrNextPeriod`. */
  currentOrNextPeriod as currentOrNext,
} from './windows.js';
export {
  /** @deprecated Use `formatUpdateStatus`. */
  formatUpdateStatus as updateStatusForm,
  /** @deprecated Use `idleUpdateStatus`. */
  idleUpdateStatus as idleUpdate,
  /** @deprecated Use `parseUpdateStatus`. */
  parseUpdateStatus as readUpdateStatus,
} from './update-status.js';
export {
  /** @deprecated Use `listLockGroups`. */
  listLockGroups as lockGroups,
} from './lock-groups.js';
export type {
  /** @deprecated Use `LockHolderMetadata`. */
  LockHolderMetadata as HolderNote,
} from './holder-metadata.js';
