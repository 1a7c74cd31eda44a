// Detects a missing failover: the etcd member that the client was connected to stayed down, and the client tried
// none of the other endpoints.
import type { Rule } from '../../classifier/rule.js';
import { getOutputLines } from '../../runs/test-run.js';
import { findAbandonedRequest, readTrace } from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';

/**
 * After this time without a response, the client's etcd member is assumed to be dead. A live member responds
 * within etcd's request timeout of 7 s, even if it has lost its leader.
 */
const memberResponseMs = 8_000;

export const noFailover: Rule = {
  name: 'no-failover',
  check({ run, findProbe }) {
    const trace = readTrace(run);
    const { kind, faulted } = trace;
    if (run.code === 0 || kind !== 'leader-killed' || !faulted || !isCutOff(trace))
      return undefined;
    // The trace does not record attempts to connect to a dead member, so it cannot show whether the application
    // kept retrying. To find out, request a run in which all members restart. If the application retries in that
    // run, it must have retried in this one too. Otherwise, it has simply returned the error.
    const fault = { name: faulted.name, count: faulted.count, kind: 'unavailable' } as const;
    const probe = findProbe(fault);
    if (probe === undefined) {
      const message =
        'The leader stayed down, and the application sent no request to another member.';
      return { category: 'undecided', message, next: { purpose: 'probe', fault, isUrgent: true } };
    }
    if (probe.code !== 0 || findAbandonedRequest(readTrace(probe)) !== undefined) return undefined;
    return {
      category: 'finding',
      message:
        'The application waits for its member to return, and never tries the other endpoints.',
      advice: 'Configure the client with the endpoints of all members.',
      cause: 'endpoints',
    };
  },
};

/** Whether the client was connected to the member that died, and has not reached any other member since. */
function isCutOff({ run, faulted, later, faultStartAt, testEndAt }: FaultTrace): boolean {
  const wasRefused = getOutputLines(run).some((line) =>
    /ECONNREFUSED|connection refused/i.test(line),
  );
  const hasResponse = [faulted ?? [], later].flat().some(({ answer }) => answer !== undefined);
  return !hasResponse && (wasRefused || testEndAt - faultStartAt >= memberResponseMs);
}
