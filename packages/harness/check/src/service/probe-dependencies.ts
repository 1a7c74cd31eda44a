// Finds the services whose failures the probes did not notice, so that a PASS does not seem to cover them.
import type { FaultRow } from '../report/fault-table.js';
import type { ProjectSummary } from './project-run.js';
import { listGroups, listNodes } from './project.js';
import type { ServiceLayout } from './project.js';

const note = 'the probe does not depend on it';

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
    table: summary.table.map((row) => (independent.flat().includes(row) ? { ...row, note } : row)),
    isProbeShallow: behind.length > 0 && independent.length === behind.length,
  };
}
