// Finds the services whose failures the probes did not notice, so that a PASS does not seem to cover them.
import type { FaultRow } from '../report/fault-table.js';
import type { ProjectSummary } from './project-run.js';
import { listFamilies, listNodes } from './project.js';
import type { ServiceLayout } from './project.js';

const note = 'the probe does not depend on it';

export function markIndependentServices(
  summary: ProjectSummary,
  { services, clientNodes }: ServiceLayout,
): ProjectSummary {
  const behind = listFamilies(services.filter((service) => !summary.jobs.includes(service)))
    .filter((family) => !listNodes(family).some((node) => clientNodes.includes(node)))
    .map((family) => family.map(({ name }) => name).join(','));
  const isUnnoticed = (row: FaultRow): boolean => row.failedRequests === 'none' && row.note === '';
  const independent = behind.filter((name) => {
    const rows = summary.table.filter(({ service }) => service === name);
    return rows.length > 0 && rows.every(isUnnoticed);
  });
  return {
    ...summary,
    table: summary.table.map((row) => (independent.includes(row.service) ? { ...row, note } : row)),
    isProbeShallow: behind.length > 0 && independent.length === behind.length,
  };
}
