// The table of a project's report, which has a row for each service and fault.
import { formatSeconds } from '@corral/kit';

export type FaultRow = {
  /** Null if the fault was not injected. `note` then has the reason. */
  readonly round: number | null;
  readonly service: string;
  readonly fault: string;
  /** From the first failed request until requests succeeded again. */
  readonly failedMs: number | null;
  readonly failedRequests: 'none' | 'reads' | 'writes' | 'all' | null;
  /** From the start of the healing until requests succeeded and the earlier writes were readable. Null if that was not seen. */
  readonly recoveryMs: number | null;
  readonly note: string;
};

export function toUntestedRow(service: string, fault: string, reason: string): FaultRow {
  const measurements = { failedMs: null, failedRequests: null, recoveryMs: null };
  return { round: null, service, fault, ...measurements, note: `not tested: ${reason}` };
}

/** Returns the cells of the table with its header, or none if it has no rows. */
export function formatFaultTable(rows: readonly FaultRow[]): readonly (readonly string[])[] {
  if (rows.length === 0) return [];
  const cells = rows.map((row) => {
    const { round, service, fault, recoveryMs, note } = row;
    const recovery = recoveryMs === null ? 'not seen' : formatSeconds(recoveryMs);
    return round === null
      ? ['-', service, fault, '-', '-', note]
      : [String(round), service, fault, describeFailures(row), recovery, note];
  });
  return [['ROUND', 'SERVICE', 'FAULT', 'REQUESTS FAILED', 'RECOVERY', 'NOTE'], ...cells];
}

function describeFailures({ failedMs, failedRequests }: FaultRow): string {
  if (failedRequests === 'none') return 'none';
  const kind = failedRequests === 'all' ? '' : `, only ${failedRequests}`;
  return `for ${formatSeconds(failedMs ?? 0)}${kind}`;
}
