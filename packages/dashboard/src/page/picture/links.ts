// Converts the active faults into the faulty links that the diagram draws. Pure.
import { linksAmong } from '@corral/trials/faults';
import type { Fault, FaultRecord } from '@corral/trials/faults';
import { effectOf, percentOf, slownessOf } from '@corral/cluster/words';

export type BrokenLink = {
  readonly from: string;
  readonly to: string;
  /** Whether both directions have the same fault. */
  readonly isMutual: boolean;
  readonly kind: 'cut' | 'refuse' | 'drop' | 'slow';
  /** The label next to the line, such as "80 ms" or "30%". Empty if the line style says enough. */
  readonly label: string;
  /** The tooltip, which screen readers also announce. */
  readonly words: string;
};

/** If a link has several faults, the kind that comes first here masks the others. */
const kindsBySeverity = ['cut', 'refuse', 'drop', 'slow'] as const;

/** Returns the links that the faults affect. A `no-leader` fault is drawn as cuts between all `central` nodes. */
export function brokenLinks(
  faults: readonly FaultRecord[],
  central: readonly string[],
): readonly BrokenLink[] {
  const directedLinks = new Map<string, BrokenLink>();
  for (const record of faults) {
    const spec: Fault =
      record.spec.kind === 'no-leader' ? { kind: 'cut', links: linksAmong(central) } : record.spec;
    if (!('links' in spec) || spec.kind === 'reset') continue;
    const { kind } = spec;
    const label =
      kind === 'slow'
        ? (slownessOf(spec)[0] ?? '')
        : kind === 'drop'
          ? percentOf(spec.lossRatio)
          : '';
    for (const { from, to } of spec.links) {
      const existing = directedLinks.get(`${from}>${to}`);
      if (
        existing !== undefined &&
        kindsBySeverity.indexOf(existing.kind) <= kindsBySeverity.indexOf(kind)
      )
        continue;
      const description = effectOf(spec);
      directedLinks.set(`${from}>${to}`, {
        from,
        to,
        isMutual: false,
        kind,
        label,
        words: description,
      });
    }
  }
  return [...directedLinks.values()].flatMap((link) => {
    const reverse = directedLinks.get(`${link.to}>${link.from}`);
    if (reverse?.kind !== link.kind || reverse.label !== link.label) return [link];
    return link.from < link.to ? [{ ...link, isMutual: true }] : [];
  });
}
