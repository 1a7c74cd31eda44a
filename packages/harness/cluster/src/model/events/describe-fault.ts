// Describes faults as text, either as a label or as a sentence about what happened. Does no I/O.
import {
  describeEffect,
  formatNodeTarget,
  getAffectedNodes,
  getClusterFaultTexts,
  getParameterValues,
  getPartitionSides,
  linkFaults,
  nodeFaults,
} from '@corral/check/faults';
import type { Fault, LinkFault } from '@corral/check/faults';

/** Joins names as in "n1, n2 and n3". A list of more than `max` names is shortened, as in "n1, n2 and 5 others". */
export function formatList(names: readonly string[], max = 6): string {
  const [first = '', ...rest] = names;
  if (rest.length === 0) return first;
  const items =
    names.length <= max ? names : [...names.slice(0, max - 1), `${names.length - max + 1} others`];
  return `${items.slice(0, -1).join(', ')} and ${items.at(-1) ?? ''}`;
}

/** Returns a short label such as "n2 killed", "n1 ⇄ n3 cut" or "n1 → n3 slow, 80 ms". */
export function formatFaultLabel(spec: Fault): string {
  if ('node' in spec)
    return `${formatNodeTarget(spec, formatList(getAffectedNodes(spec), 4))} ${describeEffect(spec)}`;
  if (!('links' in spec)) return getClusterFaultTexts(spec.kind).title;
  const { left, right, isMutual } = getPartitionSides(spec.links);
  const linkText = `${left.join(' ')} ${isMutual ? '⇄' : '→'} ${formatList(right, 4)}`;
  return `${linkText} ${describeEffect(spec)}${formatPublishedSuffix(spec)}`;
}

/** Returns a past-tense sentence without a final period, such as "n2 was killed". */
export function describeInjection(spec: Fault): string {
  if ('node' in spec) {
    const [names, descriptor] = [getAffectedNodes(spec), nodeFaults[spec.kind]];
    if (spec.unit !== undefined)
      return `${formatNodeTarget(spec, formatList(names))} was ${descriptor.past}`;
    const text = descriptor.formatInjection?.(formatList(names), getParameterValues(spec));
    return text ?? `${withWasOrWere(names)} ${descriptor.past}`;
  }
  if (!('links' in spec)) return getClusterFaultTexts(spec.kind).story;
  const { left, right, isMutual } = getPartitionSides(spec.links);
  if (spec.kind === 'cut' && isMutual)
    return `${withWasOrWere(left)} cut off from ${formatList(right)}${formatPublishedSuffix(spec)}`;
  return `${describeLink(spec)} was ${linkFaults[spec.kind].past}${formatPublishedSuffix(spec)}`;
}

/**
 * Returns a sentence such as "the kill fault of n2 is healed". It claims no recovery, because the node may
 * still fail to boot, and another fault may remain.
 */
export function describeHealing(spec: Fault): string {
  if ('node' in spec) {
    const target = formatNodeTarget(spec, formatList(getAffectedNodes(spec)));
    return `the ${spec.kind} fault of ${target} is healed`;
  }
  if (!('links' in spec)) return `the ${spec.kind} fault is healed`;
  return `${describeLink(spec)} is healed`;
}

function formatPublishedSuffix({ published }: LinkFault): string {
  return published === true ? ', including published ports' : '';
}

function describeLink({ links }: LinkFault): string {
  const { left, right, isMutual } = getPartitionSides(links);
  return isMutual
    ? `the link between ${formatList(left)} and ${formatList(right)}`
    : `the link from ${formatList(left)} to ${formatList(right)}`;
}

function withWasOrWere(names: readonly string[]): string {
  return `${formatList(names)} ${names.length === 1 ? 'was' : 'were'}`;
}
