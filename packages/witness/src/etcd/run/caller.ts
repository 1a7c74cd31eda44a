// Who sends a request to etcd, and how.
import type { Asker } from '../../run/entry.js';

export type Caller = Asker & {
  /** It speaks HTTP/1.1, where one client has many connections to a member. */
  readonly isPooled: boolean;
  /** Its call has the metadata `hasleader: true`. */
  readonly wantsLeader: boolean;
};
