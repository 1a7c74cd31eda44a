// Lets faults and the functions that browser pages share with the library take nodes as objects.
import { linksBetween as linksBetweenNames, toNodeName, toNodeNames } from '@corral/check';
import type { DirectedLink, FaultSpec, NodeRef, NodeRefs } from '@corral/check';
import { isSettled as isSettledWithoutName } from '../model/status/status.js';

/** A `FaultSpec` whose nodes may also be objects. */
export type FaultRequest = WithNodeRefs<FaultSpec>;

type WithNodeRefs<Spec> = {
  readonly [Key in keyof Spec]: Key extends 'node'
    ? NodeRefs
    : Key extends 'links'
      ? readonly { readonly from: NodeRef; readonly to: NodeRef }[]
      : Spec[Key];
};

/** Throws ClusterError E_CONFIG if `request` has something else in place of a node. */
export function toFaultSpec(request: FaultRequest): FaultSpec {
  if ('node' in request) return { ...request, node: toNodeNames(request.node).join(',') };
  if (!('links' in request)) return request;
  const links = request.links.map(({ from, to }) => ({
    from: toNodeName(from),
    to: toNodeName(to),
  }));
  return { ...request, links };
}

/** Returns the links in both directions between two groups of nodes, or with `oneWay` only those from `a` to `b`. */
export function linksBetween(
  a: NodeRefs,
  b: NodeRefs,
  options?: { readonly oneWay?: boolean },
): readonly DirectedLink[] {
  return linksBetweenNames(toNodeNames(a), toNodeNames(b), options);
}

/** Whether the members follow a leader other than `lostLeader`, or cannot elect one. */
export function isSettled(
  status: Parameters<typeof isSettledWithoutName>[0],
  lostLeader: NodeRef | undefined,
): boolean {
  return isSettledWithoutName(status, lostLeader ? toNodeName(lostLeader) : undefined);
}
