// Classifies requests by how they depend on the leader.
import type { RpcName } from '@corral/v3-protocol';
import type { RequestOf } from './v3-requests.js';

/**
 * How a request depends on the leader:
 * - `hasleader`: it starts a call with `hasleader` metadata, so it is rejected if there is no
 *   leader.
 * - `read-index`: it is a linearizable read.
 * - `leader`: it blocks until there is a leader.
 */
export type LeaderRequirement = 'hasleader' | 'read-index' | 'leader';

/**
 * Returns how a request without `hasleader` metadata depends on the leader, or undefined if a member can serve
 * the request locally.
 */
export function getLeaderRequirement(
  name: RpcName,
  request: object,
): LeaderRequirement | undefined {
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
