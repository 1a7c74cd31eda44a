// What a request needs from the leader.
import type { RpcName } from '@corral/etcd3';
import type { RequestOf } from './v3-requests.js';

/**
 * `hasleader`: it starts a call with that metadata, and is refused without a leader. `read-index`: a linearizable read.
 * `leader`: it waits for one.
 */
export type Need = 'hasleader' | 'read-index' | 'leader';

/** Of a request without the `hasleader` metadata. Undefined: a member serves it by itself. */
export function needOf(name: RpcName, request: object): Need | undefined {
  switch (name) {
    case 'range':
      return (request as RequestOf<'range'>).serializable ? undefined : 'read-index';
    case 'txn': {
      const { success, failure } = request as RequestOf<'txn'>;
      const ranges = [...success, ...failure].map(({ requestRange }) => requestRange);
      if (ranges.includes(undefined)) return 'leader';
      return ranges.every((range) => range?.serializable) ? undefined : 'read-index';
    }
    case 'memberList':
      return (request as RequestOf<'memberList'>).linearizable ? 'read-index' : undefined;
    case 'authenticate':
    case 'leader':
      return 'read-index';
    case 'leaseLeases':
    case 'status':
    case 'hash':
    case 'hashKv':
    case 'snapshot':
    case 'defragment':
      return undefined;
    default:
      return 'leader';
  }
}
