// Tests which services the table of a check with probes calls independent.
import { expect, it } from 'vitest';
import type { FaultRow } from '../../src/check/fault-table.js';
import { markIndependentServices } from '../../src/service/probe-dependencies.js';
import type { ProjectSummary } from '../../src/service/project-run.js';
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
