// Saves the results of `corral check run --client`.
import { describeLastRound } from '@corral/check/check';
import { describeSuspectedRounds } from '@corral/check/service';
import type { ServiceRun } from '@corral/check/service';
import type { CheckMetadata } from '../../render/verdict.js';
import { describeMissingEvidence } from './missing-evidence.js';
import { describeFaultCounts } from './results.js';

export function toServiceMetadata(
  run: ServiceRun,
  {
    unit,
    workload,
    seed,
    probes = [],
  }: {
    readonly unit: string;
    readonly workload: string;
    readonly seed: number;
    readonly probes?: readonly string[];
  },
): CheckMetadata {
  const { faults, situations, tookMs, runError, notCovered, damage } = run;
  const { anomalies, clientCrashes, history, silentNodes, hasAnomaly, warnings = [] } = run;
  const { project, untouchedServices, stalledWrites } = run;
  const lateJobs = project?.lateJobs ?? [];
  const failedRound = hasAnomaly ? describeLastRound(run) : undefined;
  const suspectedRounds = describeSuspectedRounds(run);
  const missingEvidence = describeMissingEvidence(run);
  const copies = history.set?.copies?.map((copy) => {
    if ('failure' in copy) return `${copy.node} unreadable`;
    return `${copy.node} ${copy.missing.length + copy.extra.length === 0 ? 'matches' : 'differs'}`;
  });
  return {
    tested: unit,
    ...(probes.length === 0 ? { workload } : { probes: probes.join(' ') }),
    ...(project?.isProbeShallow === true && { isProbeShallow: true }),
    seed,
    faults: describeFaultCounts(faults),
    ...(situations.length > 0 && { situations: situations.join(', ') }),
    ...(failedRound !== undefined && { failedRound }),
    ...(suspectedRounds !== undefined && { suspectedRounds }),
    ...(run.result.lost.length > 0 && history.set !== undefined && { waitedMs: run.lateWriteMs }),
    ...(stalledWrites !== undefined && { stalledWrites }),
    ...(untouchedServices.length > 0 && { untouchedServices: untouchedServices.join(' ') }),
    ...(run.sharingServices.length > 0 && { sharingServices: run.sharingServices.join(', ') }),
    ...(lateJobs.length > 0 && { lateJobs: lateJobs.join(', ') }),
    ...(project && { faultTable: JSON.stringify(project.table) }),
    ...(project && project.clues.length > 0 && { clues: project.clues.join('\n') }),
    ...(project?.reducedRate !== undefined && { reducedRate: project.reducedRate }),
    ...(missingEvidence !== undefined && { missingEvidence }),
    ...(run.unexpectedExits.length > 0 && { unexpectedExits: run.unexpectedExits.join('; ') }),
    ...(run.manualRecoveries.length > 0 && { manualRecoveries: run.manualRecoveries.join('; ') }),
    tookMs: Math.round(tookMs),
    recovered:
      runError === undefined && run.isRecovered
        ? 'yes'
        : anomalies.includes('not-recovered')
          ? 'no'
          : 'unknown',
    ...(anomalies.length > 0 && { anomalies: anomalies.join(',') }),
    ...(runError && { trouble: runError.message, troubleId: runError.code }),
    ...(silentNodes.length > 0 && { silentNodes: silentNodes.join(' ') }),
    ...(copies && { copies: copies.join(', ') }),
    ...(damage.length > 0 && { damage: damage.join('; ') }),
    ...(warnings.length > 0 && { warnings: warnings.join('\n') }),
    ...(clientCrashes > 0 && { clientCrashes }),
    ...(notCovered.length > 0 && { notCovered: notCovered.join('; ') }),
  };
}
