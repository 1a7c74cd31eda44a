// Converts the active faults into the faulty links that the diagram draws. Does no I/O.
import { describeEffect, getLinkEffect, linksAmong, listAmounts } from '@corral/check/faults';
import type { Fault, FaultRecord } from '@corral/check/faults';

export type FaultyLink = {
  readonly from: string;
  readonly to: string;
  /** Whether both directions have the same fault. */
  readonly isMutual: boolean;
  readonly kind: 'cut' | 'refuse' | 'drop' | 'slow';
  /** The label next to the line, such as "80 ms" or "30%". Empty for `cut` and `refuse`. */
  readonly label: string;
  /** The tooltip, which screen readers also announce. */
  readonly description: string;
};

/** Most severe first. A link with several faults is drawn with the most severe one. */
const kindsBySeverity = ['cut', 'refuse', 'drop', 'slow'] as const;

/** A `no-leader` fault is drawn as cuts between all `central` nodes. */
export function findFaultyLinks(
  faults: readonly FaultRecord[],
  central: readonly string[],
): readonly FaultyLink[] {
  const directedLinks = new Map<string, FaultyLink>();
  for (const record of faults) {
    const spec: Fault =
      record.spec.kind === 'no-leader' ? { kind: 'cut', links: linksAmong(central) } : record.spec;
    const effect = getLinkEffect(spec);
    if (!('links' in spec) || effect === undefined) continue;
    const { cut, refuse, lossRatio } = effect;
    const kind = cut ? 'cut' : refuse ? 'refuse' : lossRatio === undefined ? 'slow' : 'drop';
    const [label = ''] = listAmounts(spec);
    for (const { from, to } of spec.links) {
      const existing = directedLinks.get(`${from}>${to}`);
      if (
        existing !== undefined &&
        kindsBySeverity.indexOf(existing.kind) <= kindsBySeverity.indexOf(kind)
      )
        continue;
      const description = describeEffect(spec);
      directedLinks.set(`${from}>${to}`, { from, to, isMutual: false, kind, label, description });
    }
  }
  return [...directedLinks.values()].flatMap((link) => {
    const reverse = directedLinks.get(`${link.to}>${link.from}`);
    if (reverse?.kind !== link.kind || reverse.label !== link.label) return [link];
    return link.from < link.to ? [{ ...link, isMutual: true }] : [];
  });
}
