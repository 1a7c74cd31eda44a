// Formats the headline of a check in which the user's service lost writes.
import type { CheckResult } from '@corral/cluster/check';

const anomalyTexts = {
  duplicated: 'some IDs were duplicated',
  unexpected: 'unexpected IDs were read',
  diverged: "the nodes' copies differ",
};

/** Says what was lost, in which round, and through which nodes it had been written. */
export function describeLostWrites(
  { lost, acknowledged, set }: CheckResult,
  {
    failedRound,
    suspectedRounds,
    stalledWrites,
  }: {
    readonly failedRound?: string;
    readonly suspectedRounds?: string;
    readonly stalledWrites?: number;
  },
): string {
  const verifiedNote = failedRound === undefined ? '' : ` in ${failedRound}`;
  const roundNote =
    suspectedRounds === undefined ? verifiedNote : `, probably in ${suspectedRounds}`;
  return [
    `${lost.length} of ${acknowledged} acknowledged writes ${lost.length === 1 ? 'was' : 'were'} lost${roundNote}`,
    ...(stalledWrites === undefined
      ? []
      : ['writes are still acknowledged, but none becomes readable any more']),
    ...describeNodes(lost),
    ...(set?.anomalies ?? []).flatMap((anomaly) =>
      anomaly === 'lost' ? [] : anomalyTexts[anomaly],
    ),
  ].join('; ');
}

function describeNodes(lost: CheckResult['lost']): readonly string[] {
  const counts = new Map<string, number>();
  for (const { node } of lost)
    if (node !== undefined) counts.set(node, (counts.get(node) ?? 0) + 1);
  const nodes = [...counts]
    .sort(([, a], [, b]) => b - a)
    .map(([node, count]) => (count === lost.length ? node : `${node} (${count})`));
  return nodes.length === 0 ? [] : [`written via ${nodes.join(', ')}`];
}
