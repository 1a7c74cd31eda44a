// Describes the sender of an etcd request, and how the request was sent.
import type { RequestSource } from '../../injection/request-entry.js';

export type EtcdRequestSource = RequestSource & {
  /** Whether the request uses HTTP/1.1, where one client has a pool of connections to each member. */
  readonly isPooled: boolean;
  /** Whether the call has the metadata `hasleader: true`. */
  readonly requiresLeader: boolean;
};
