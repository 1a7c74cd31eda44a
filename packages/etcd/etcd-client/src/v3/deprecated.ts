// Names that earlier releases of `@corral/etcd-client/v3` exported.
export type {
  /** @deprecated Use `WithMetadata`. */
  WithMetadata as Answered,
  /** @deprecated Use `ListResult`. */
  ListResult as Listed,
  /** @deprecated Use `MutationOptions`. */
  MutationOptions as ChangeOptions,
} from './etcd3-client.js';
export type {
  /** @deprecated Use `CallResult`. */
  CallResult as AnswerOf,
} from './caller.js';
