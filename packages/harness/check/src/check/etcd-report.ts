// Collects the facts for the report of a check of etcd, on Corral's nodes or elsewhere.
import { reportRounds } from '../engine/reported-rounds.js';
import type { Gap, RunFacts } from '../report/facts.js';
import { checkProperties } from '../report/history-result.js';
import { createReport } from '../report/report.js';
import type { CheckResult } from '../report/report.js';
import type { EtcdRun } from './run.js';

export type ObservedEtcdRun = Omit<EtcdRun, 'history' | 'directory'> & {
  /** The violations that no history shows, such as a leader that does not step down. */
  readonly violations?: readonly string[];
  /** What the check could not test, besides the gaps of its rounds. */
  readonly gaps?: readonly Gap[];
  /** How many responses of the audited clients have been verified. */
  readonly audited?: number;
};

export type ReportedRun = EtcdRun & {
  /** The report of the whole run. Unlike the history alone, it also shows whether the cluster recovered. */
  readonly result: CheckResult;
};

export function addReport(run: EtcdRun): ReportedRun {
  return { ...run, result: createReport(checkProperties(run.history), collectEtcdFacts(run)) };
}

export function collectEtcdFacts(run: ObservedEtcdRun): RunFacts {
  const { rounds, violations = [], gaps = [], audited, equalAfterMs } = run;
  const hasLastRoundFailed = run.failedRound !== undefined;
  const facts = reportRounds(rounds, { error: run.trouble, hasLastRoundFailed });
  const text = [...new Set(violations)].join('; ');
  return {
    ...facts,
    target: 'etcd',
    findings: [...(text === '' ? [] : [{ kind: 'violation', text } as const]), ...facts.findings],
    gaps: [...facts.gaps, ...rounds.gaps, ...gaps],
    table: [],
    details: {
      tested: 'etcd',
      ...facts.details,
      tookMs: Math.round(run.tookMs),
      ...(audited !== undefined && { audited }),
      ...(equalAfterMs !== undefined && { equalAfterMs }),
    },
  };
}
