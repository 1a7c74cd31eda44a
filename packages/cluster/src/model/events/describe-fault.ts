// Describes faults as text, either as a label or as a sentence about what happened. Does no I/O.
import {
  linkFaults,
  nodeFaults,
  getPartitionSides,
  getClusterFaultTexts,
} from '@corral/trials/faults';
import type { Fault, LinkFault } from '@corral/trials/faults';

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
  if ('node' in spec) return `${spec.node} ${nodeFaults[spec.kind].past}`;
  if (!('links' in spec)) return getClusterFaultTexts(spec.kind).title;
  const { left, right, isMutual } = getPartitionSides(spec.links);
  const linkText = `${left.join(' ')} ${isMutual ? '⇄' : '→'} ${formatList(right, 4)}`;
  return `${linkText} ${describeLinkEffect(spec)}`;
}

/** Returns a past-tense sentence without a final period, such as "n2 was killed". */
export function describeInjection(spec: Fault): string {
  if ('node' in spec) return `${spec.node} was ${nodeFaults[spec.kind].past}`;
  if (!('links' in spec)) return getClusterFaultTexts(spec.kind).story;
  const { left, right, isMutual } = getPartitionSides(spec.links);
  if (spec.kind === 'cut' && isMutual)
    return `${withWasOrWere(left)} cut off from ${formatList(right)}`;
  return `${describeLink(spec)} was ${linkFaults[spec.kind].past}`;
}

/** Returns a sentence such as "n2 is back" or "the link between n1 and n3 is healed". */
export function describeHealing(spec: Fault): string {
  if ('node' in spec) return `${spec.node} is back`;
  if (!('links' in spec)) return getClusterFaultTexts(spec.kind).healed;
  return `${describeLink(spec)} is healed`;
}

function describeLink({ links }: LinkFault): string {
  const { left, right, isMutual } = getPartitionSides(links);
  return isMutual
    ? `the link between ${formatList(left)} and ${formatList(right)}`
    : `the link from ${formatList(left)} to ${formatList(right)}`;
}

/** Returns a text such as "cut", "slow, 80 ms, 1 Mbit/s" or "loses 30%". */
export function describeLinkEffect(spec: LinkFault): string {
  if (spec.kind === 'slow') return ['slow', ...describeSlowLink(spec)].join(', ');
  if (spec.kind === 'drop') return `loses ${formatPercent(spec.lossRatio)}`;
  return linkFaults[spec.kind].past;
}

/** Returns the delay and the rate limit, if set, such as "80 ms" and "1 Mbit/s". */
export function describeSlowLink(
  spec: Extract<Fault, { readonly kind: 'slow' }>,
): readonly string[] {
  const { delayMs, jitterMs, bytesPerSecond } = spec;
  return [
    ...(delayMs > 0 || jitterMs > 0
      ? [`${delayMs}${jitterMs > 0 ? ` to ${delayMs + jitterMs}` : ''} ms`]
      : []),
    ...(bytesPerSecond === undefined
      ? []
      : [`${Number(((bytesPerSecond * 8) / 1e6).toPrecision(3))} Mbit/s`]),
  ];
}

export function formatPercent(ratio: number): string {
  return `${Number((ratio * 100).toFixed(2))}%`;
}

function withWasOrWere(names: readonly string[]): string {
  return `${formatList(names)} ${names.length === 1 ? 'was' : 'were'}`;
}
