// Collects the facts for the report of a check of an application.
import { reportRounds } from '../engine/reported-rounds.js';
import type { RunFacts } from '../report/facts.js';
import { finalConfirmationMs } from '../workload/final-set.js';
import { confirmationMs } from '../workload/set-anomalies.js';
import type { FinishedRun } from './evaluate-run.js';
import { blameNewAddress } from './new-address.js';
import type { ComposeContainers } from './new-address.js';
import type { PreparedOptions } from './run-faults.js';
import { findSuspectedRounds } from './suspected-rounds.js';

type CheckSetup = Pick<PreparedOptions, 'recover'> & { readonly containers?: ComposeContainers };

export function collectServiceFacts(run: FinishedRun, setup: CheckSetup): RunFacts {
  const { runError: error, history, damage, clientCrashes, project } = run;
  const hasLastRoundFailed =
    run.hasAnomaly || (error?.code === 'E_TIMEOUT' && run.periods.at(-1)?.to === Infinity);
  const suspects = findSuspectedRounds(run);
  const facts = reportRounds(run, { error, hasLastRoundFailed, suspects });
  const copies = history.set?.copies?.map((copy) => {
    if ('failure' in copy) return `${copy.node} unreadable`;
    return `${copy.node} ${copy.missing.length + copy.extra.length === 0 ? 'matches' : 'differs'}`;
  });
  const isRecovered = error === undefined && run.isRecovered;
  const waitedMs = run.lateWriteMs ?? (run.hasAnomaly ? confirmationMs : finalConfirmationMs);
  const flags = [
    project.isProbeShallow === true && 'shallow-probe',
    run.stalledWrites !== undefined && 'stalled-writes',
    run.result.lost.length > 0 && run.lateWriteMs !== undefined && 'may-redeliver',
    facts.findings.length > 0 && !setup.recover && 'no-recovery-command',
  ] as const;
  // An `ip-change` is also a crash, which can lose or repeat a few writes whatever the address is. A final read
  // that fails after a recovery may do so because of any round.
  const hasStoppedWorking =
    run.result.findings.length > 0
      ? run.stalledWrites !== undefined && suspects.length === 0
      : facts.findings.some(({ kind }) => kind !== 'not-recovered' || !run.isRecovered);
  return {
    ...facts,
    target: run.result.target === 'probes' ? 'probes' : 'client',
    gaps: [...facts.gaps, ...run.gaps],
    notes: [
      ...facts.notes,
      ...flags.flatMap((kind) => (kind ? { kind } : [])),
      ...run.notes,
      ...(hasStoppedWorking ? blameNewAddress(run.injected, setup.containers ?? {}) : []),
    ],
    table: project.table,
    details: {
      ...facts.details,
      tookMs: Math.round(run.tookMs),
      recovered: isRecovered ? 'yes' : facts.findings.length > 0 ? 'no' : 'unknown',
      ...(run.result.lost.length > 0 && history.set !== undefined && { waitedMs }),
      ...(project.reducedRate !== undefined && { reducedRate: project.reducedRate }),
      ...(copies && { copies: copies.join(', ') }),
      ...(damage.length > 0 && { damage: damage.join('; ') }),
      ...(clientCrashes > 0 && { clientCrashes }),
    },
  };
}
