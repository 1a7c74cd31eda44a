// Two faults in a row, for applications that survive each single one: the second hits the retry.
import type { RequestFault } from '@corral/witness';
import { findFaultedRequest, findRetry } from '../runs/test-run.js';
import type { Outcome } from '../runs/examine.js';

export function pairOf({ failure, verdict, shown }: Outcome): RequestFault | undefined {
  const isKnown = failure.kind === 'answer-lost' || failure.kind === 'refused';
  const hit = findFaultedRequest(shown);
  const isPair = verdict === 'survived' && isKnown && !failure.times && hit?.sort === 'write';
  return isPair && findRetry(hit, shown) !== undefined ? { ...failure, times: 2 } : undefined;
}
