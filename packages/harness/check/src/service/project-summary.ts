// Summarizes what the rounds of a project have shown about each of its services.
import type { RoundsRun } from '../engine/runner.js';
import type { Round } from '../engine/schedule.js';
import { toUntestedRow } from '../report/fault-table.js';
import type { FaultRow } from '../report/fault-table.js';
import { probe } from '../workload/service-workload.js';
import { isHit, listFaultRows } from './fault-effects.js';
import type { Observations } from './fault-effects.js';
import { listGroups, listNodes, withoutJobs } from './project.js';
import type { Service, ServiceLayout } from './project.js';
import type { ServiceTarget } from './service-target.js';

export type ProjectSummary = {
  readonly table: readonly FaultRow[];
  /** The services that have completed during the run. */
  readonly jobs: readonly Service[];
  readonly untouched: readonly Service[];
  /** The writes per second to which the clients slowed down, if they had to. */
  readonly reducedRate: number | undefined;
  /** Set if the probes depend on no service but those that they are sent to. */
  readonly isProbeShallow?: boolean;
};

type SummaryOptions = Observations & {
  /** The nodes whose jobs have completed. */
  readonly jobNodes: readonly string[];
  /** Why a service among the targets has had no fault. */
  readonly endReason: string;
};

const independenceNote = 'the probe does not depend on it';

export function summarizeProject(
  run: RoundsRun,
  { layout: fullLayout, clients }: ServiceTarget,
  { jobNodes, endReason, ...observations }: SummaryOptions,
): ProjectSummary {
  const { injected, hasAnomaly, runError } = run;
  // A container that has completed after its faults keeps their rows.
  const hitNodes = injected.flatMap(({ faults }) => faults.flatMap(({ nodes }) => nodes));
  const layout = withoutJobs(
    fullLayout,
    jobNodes.filter((node) => !hitNodes.includes(node)),
  );
  const rows = listFaultRows(run, layout, observations);
  const untouched = listUntouchedServices(layout, injected);
  const untestedRows = untouched.map(({ name, unit }) =>
    toUntestedRow(
      name,
      'any',
      unit in layout.nodesByUnit ? endReason : 'not among the checked units',
    ),
  );
  const hasPassed = !hasAnomaly && runError === undefined && rows.length > 0;
  const throttled = clients.find((workload) => workload[probe].verifier?.isThrottled);
  const summary = {
    table: hasPassed ? [...rows, ...untestedRows] : rows,
    jobs: fullLayout.services.filter(({ nodes }) => nodes.every((node) => jobNodes.includes(node))),
    untouched,
    reducedRate: throttled?.[probe].pace?.rate,
  };
  return layout.isProbed === true ? markIndependentServices(summary, fullLayout) : summary;
}

export function listUntouchedServices(
  { services }: ServiceLayout,
  injected: readonly Round[],
): readonly Service[] {
  const faults = injected.flatMap((round) => round.faults);
  return services.filter((service) => !faults.some((fault) => isHit(service, fault)));
}

/** Marks the services whose failures the probes did not notice, so that a PASS does not seem to cover them. */
export function markIndependentServices(
  summary: ProjectSummary,
  { services, clientNodes }: ServiceLayout,
): ProjectSummary {
  const behind = listGroups(services.filter((service) => !summary.jobs.includes(service)))
    .filter((group) => !listNodes(group).some((node) => clientNodes.includes(node)))
    .map((group) => {
      const names = group.map(({ name }) => name);
      return summary.table.filter(({ service }) => [...names, names.join(',')].includes(service));
    });
  const isUnnoticed = (row: FaultRow): boolean => row.failedRequests === 'none' && row.note === '';
  const independent = behind.filter((rows) => rows.length > 0 && rows.every(isUnnoticed));
  return {
    ...summary,
    table: summary.table.map((row) =>
      independent.flat().includes(row) ? { ...row, note: independenceNote } : row,
    ),
    isProbeShallow: behind.length > 0 && independent.length === behind.length,
  };
}
