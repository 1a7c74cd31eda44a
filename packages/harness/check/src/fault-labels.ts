// Builds and parses the labels in the `faults` of a node's status, such as `kill`, `pause:db.service`
// and `cut:n1>n2`. Browser pages import this file too.
import { blockingKinds } from './faults.js';
import type { DirectedLink, FaultKind } from './faults.js';

export function formatNodeLabel(kind: FaultKind, unit?: string): string {
  return unit === undefined ? kind : `${kind}:${unit}`;
}

export function formatLinkLabel(kind: FaultKind, { from, to }: DirectedLink): string {
  return `${kind}:${from}>${to}`;
}

/** Returns undefined if the label does not name a link. */
export function parseLinkLabel(
  label: string,
): (DirectedLink & { readonly kind: string }) | undefined {
  const match = /^([^:]+):(.*)>(.*)$/.exec(label);
  if (match === null) return undefined;
  const [, kind = '', from = '', to = ''] = match;
  return { kind, from, to };
}

/** Whether `labels` include a link fault that blocks at least one direction between two nodes. */
export function hasBlockingLabel(labels: readonly string[], node: string, peer: string): boolean {
  return blockingKinds.some(
    (kind) =>
      labels.includes(formatLinkLabel(kind, { from: node, to: peer })) ||
      labels.includes(formatLinkLabel(kind, { from: peer, to: node })),
  );
}
