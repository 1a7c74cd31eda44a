// The client's member stayed down, and the client tried none of the other endpoints.
import type { Rule } from '../../classifier/rule.js';
import { hasSucceeded, readTrace } from '../analysis/fault-trace.js';

export const noFailover: Rule = {
  name: 'no-failover',
  check({ run, findProbe }) {
    const { kind, faulted, later } = readTrace(run);
    if (run.code === 0 || kind !== 'leader-killed' || !faulted || later.some(hasSucceeded))
      return undefined;
    // Connections to a dead member leave no trace. But an application that survives a restart of all
    // members must have kept retrying here. One that does not has simply returned the error.
    const fault = { name: faulted.name, count: faulted.count, kind: 'unavailable' } as const;
    const probe = findProbe(fault);
    if (probe === undefined) {
      const message =
        'The leader stayed down, and the application sent no request to another member.';
      return { category: 'undecided', message, next: { purpose: 'probe', fault, isUrgent: true } };
    }
    if (probe.code !== 0) return undefined;
    return {
      category: 'finding',
      message:
        'The application waits for its member to return, and never tries the other endpoints.',
      advice: 'Configure the client with the endpoints of all members.',
      cause: 'endpoints',
    };
  },
};
