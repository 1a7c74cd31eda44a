// Summarizes v3 API responses in a few words.
import type { MessageOf, RpcName, rpcs } from '@corral/v3-protocol';
import type { RequestOf } from './v3-requests.js';
import { conditionUnmet } from './request-record.js';
import { isRead } from './v3-requests.js';

export type ResponseOf<Name extends RpcName> = MessageOf<(typeof rpcs)[Name]['response']>;

/** Returns a summary such as `condition did not hold`, `no such key` or `taken` (a write was applied). */
export function summarizeResponse(name: RpcName, request: object, response: object): string {
  switch (name) {
    case 'range': {
      const { count } = response as ResponseOf<'range'>;
      return describeKeyCount(request as RequestOf<'range'>, count, 'found');
    }
    case 'deleteRange': {
      const { deleted } = response as ResponseOf<'deleteRange'>;
      return describeKeyCount(request as RequestOf<'deleteRange'>, deleted, 'deleted');
    }
    case 'txn': {
      if ((request as RequestOf<'txn'>).compare.length === 0) return 'taken';
      const { succeeded } = response as ResponseOf<'txn'>;
      return succeeded ? 'condition held' : conditionUnmet;
    }
    case 'leaseTimeToLive':
      return (response as ResponseOf<'leaseTimeToLive'>).ttl < 0 ? 'lease is gone' : 'lease lives';
    default:
      return isRead(name, request) ? 'answered' : 'taken';
  }
}

function describeKeyCount(
  { rangeEnd }: { readonly rangeEnd: string },
  count: number,
  verb: string,
): string {
  if (rangeEnd === '') return count === 0 ? 'no such key' : verb;
  return `${count === 0 ? 'no' : count} ${count === 1 ? 'key' : 'keys'} ${verb}`;
}

export function summarizeError(message: string): string {
  return `refused: ${message.replace(/^etcdserver: /, '')}`;
}
