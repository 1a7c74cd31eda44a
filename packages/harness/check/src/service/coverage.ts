// Lists the faults that a generated schedule did not inject, so that a pass promises no more than was tested.
import { needsDisk } from '../engine/layout.js';
import { longHoldMs } from '../engine/round.js';
import type { RoundsRun } from '../engine/runner.js';
import { hitsNodes } from '../engine/schedule.js';
import type { Round } from '../engine/schedule.js';
import { isIsolation } from '../engine/situations.js';
import { listGroupSizes } from './generate-schedule.js';
import { identifyShape, listShapes } from './partitions.js';
import { explainExcluded, serviceFaultKinds } from './fault-kinds.js';
import type { ServiceFaultKind } from './fault-kinds.js';
import type { ServiceLayout } from './project.js';

/**
 * `kinds` are the faults that were requested. `endReason` says why
 * the run had no more rounds. Returns one entry for each reason.
 */
export function listCoverageGaps(
  { injected: rounds, tookTurns }: Pick<RoundsRun, 'injected' | 'tookTurns'>,
  layout: ServiceLayout,
  kinds: readonly ServiceFaultKind[],
  endReason: string,
): readonly string[] {
  const gapsByReason = new Map<string, string[]>();
  const add = (reason: string, gaps: readonly string[]): void => {
    if (gaps.length > 0) gapsByReason.set(reason, [...(gapsByReason.get(reason) ?? []), ...gaps]);
  };
  const exclude = (kind: ServiceFaultKind): string | undefined =>
    kinds.includes(kind) ? explainExcluded(kind, layout) : 'not requested';
  for (const kind of serviceFaultKinds) {
    const reason = exclude(kind);
    if (reason === undefined) add(endReason, listMissingVariants(kind, rounds, layout));
    else add(reason, [kind]);
  }
  const { targets, diskTargets } = layout;
  const describeOn = (fault: string, covered: readonly string[]): readonly string[] => {
    const missing = targets.filter((node) => !covered.includes(node));
    return missing.length === 0 ? [] : [`${fault} on ${missing.join(' or ')}`];
  };
  for (const kind of ['power-loss', 'disk'] as const)
    if (exclude(kind) === undefined) add('no disk', describeOn(kind, diskTargets));
  // An isolation that has ended with a takeover was long enough.
  const longFaults = rounds.flatMap(({ name = '', holdMs, faults }) =>
    faults.filter(
      ({ atMs, healAtMs = holdMs }) => isIsolation(name) || healAtMs - atMs >= longHoldMs,
    ),
  );
  const hasLongRounds = (['partition', 'kill', 'pause'] as const).some((kind) => !exclude(kind));
  if (targets.length === 1) add('the service has one node', ['failover']);
  else if (!hasLongRounds) add('it needs partition, kill or pause', ['failover']);
  else if (tookTurns)
    add(
      endReason,
      describeOn(
        `a fault of ${longHoldMs / 1_000} s`,
        longFaults.flatMap(({ nodes }) => nodes),
      ),
    );
  return [...gapsByReason].map(([reason, gaps]) => `${gaps.join(', ')} (${reason})`);
}

function listMissingVariants(
  kind: ServiceFaultKind,
  rounds: readonly Round[],
  layout: ServiceLayout,
): readonly string[] {
  const faults = rounds.flatMap((round) => round.faults).filter((fault) => fault.kind === kind);
  if (faults.length === 0) return [kind];
  if (kind === 'partition') {
    const shapes = faults.map((fault) => fault.kind === kind && identifyShape(fault, layout));
    const missing = listShapes(layout).filter((shape) => !shapes.includes(shape));
    return missing.length === 0 ? [] : [`${missing.join(' or ')} partition`];
  }
  if (kind === 'corrupt' || !hitsNodes(kind)) return [];
  const units = Object.entries(layout.nodesByUnit);
  if (kind === 'kill-unit' && units.length > 1) {
    const isKilled = (name: string, hosts: readonly string[]): boolean =>
      faults.some(
        ({ unit = name, nodes }) => unit === name && nodes.some((node) => hosts.includes(node)),
      );
    return units.flatMap(([name, hosts]) => (isKilled(name, hosts) ? [] : `${kind} of ${name}`));
  }
  const { length: nodeCount } = layout.targets;
  const sizeMax = needsDisk(kind) ? layout.diskTargets.length : nodeCount;
  const missing = [...new Set(listGroupSizes(nodeCount))].filter(
    (size) => size <= sizeMax && faults.every(({ nodes }) => nodes.length !== size),
  );
  return missing.length === 0 ? [] : [`${kind} on ${missing.join(' or ')} of ${nodeCount} nodes`];
}
