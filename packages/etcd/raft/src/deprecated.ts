// Names that earlier releases of `@corral/raft` exported.
export type {
  /** @deprecated Use `AcceptedProposal`. */
  AcceptedProposal as Proposed,
  /** @deprecated Use `Rejection`. */
  Rejection as Refusal,
} from './ready.js';
