// Tests which services the table of a check with probes calls independent.
import { expect, it } from 'vitest';
import type { FaultRow } from '../../src/report/fault-table.js';
import { markIndependentServices } from '../../src/service/project-summary.js';
import type { ProjectSummary } from '../../src/service/project-summary.js';
import { toProjectLayout } from '../support/project-layout.js';

it.for([
  [{ failedRequests: 'all' }, false],
  [{ note: 'requests took up to 5.0 s' }, false],
  [{}, true],
] as const)(
  'if one of its rows has %j, that a service is independent is %s',
  ([effect, expected]) => {
    const row = { service: 'db', failedRequests: 'none', note: '' } as FaultRow;
    const summary = { table: [row, { ...row, ...effect }], jobs: [] } as unknown as ProjectSummary;

    const { table, isProbeShallow } = markIndependentServices(
      summary,
      toProjectLayout(['web', 'db']),
    );

    expect([table[0]?.note !== '', isProbeShallow]).toEqual([expected, expected]);
  },
);

it('judges each service behind the probed one by its own rows, and ignores a job', () => {
  const layout = toProjectLayout(['web', 'db', 'cache', 'seed']);
  const mark = (...names: readonly string[]) => {
    const table = names.map((service) => ({ service, failedRequests: 'none', note: '' }));
    const summary = { table, jobs: layout.services.slice(3) } as unknown as ProjectSummary;
    const result = markIndependentServices(summary, layout);
    return [result.isProbeShallow, ...result.table.flatMap((row) => (row.note ? row.service : []))];
  };

  expect(mark('web', 'db')).toEqual([false, 'db']);
  expect(mark('web', 'db', 'cache')).toEqual([true, 'db', 'cache']);
});
