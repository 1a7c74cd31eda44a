// Names that earlier releases of `@corral/dashboard` exported.
export type {
  /** @deprecated Use `ClusterSource`. */
  ClusterSource as Source,
} from './server/cluster-source.js';
export type {
  /** @deprecated Use `FaultRequest`. */
  FaultRequest as FaultOrder,
  /** @deprecated Use `ErrorResponse`. */
  ErrorResponse as Refusal,
  /** @deprecated Use `StatusResponse`. */
  StatusResponse as Standing,
} from './server/api-types.js';
