// The actions that a user can perform on the cluster, and the API request for each.
import type { HealTarget, NodeAction } from '@corral/cluster';
import type { Fault } from '@corral/check';
import { linksBetween } from '@corral/check/faults';

export type UserAction =
  | { readonly kind: 'fault'; readonly spec: Fault; readonly forMs?: number | undefined }
  /** Partitions `node` from `others`, which lists all other nodes. */
  | {
      readonly kind: 'isolate';
      readonly node: string;
      readonly others: readonly string[];
      readonly forMs?: number | undefined;
    }
  | { readonly kind: 'act'; readonly node: string; readonly action: NodeAction }
  | { readonly kind: 'heal'; readonly target: HealTarget };

type ApiRequest = { readonly path: string; readonly body?: unknown };

export function toApiRequest(action: UserAction): ApiRequest {
  switch (action.kind) {
    case 'fault':
    case 'isolate':
      return { path: 'api/v1/faults', body: { spec: toFault(action), forMs: action.forMs } };
    case 'act':
      return { path: `api/v1/nodes/${encodeURIComponent(action.node)}/${action.action}` };
    case 'heal':
      return { path: 'api/v1/heal', body: action.target };
    default:
      return action satisfies never;
  }
}

export function toFault(
  action: Extract<UserAction, { readonly kind: 'fault' | 'isolate' }>,
): Fault {
  if (action.kind === 'fault') return action.spec;
  return { kind: 'cut', links: linksBetween([action.node], action.others) };
}
