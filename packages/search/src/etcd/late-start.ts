// Tells what an application did while etcd was not there yet. Refused connections leave no trace at the proxy: the time
// of the application's end, and of its first request, tell what became of them.
import { outageMs } from '@corral/witness';
import type { Attempt } from '../runs/attempt.js';
import type { Moment } from '../runs/dialect.js';

export function momentsOf({ lengthMs, isHung, outage }: Attempt): readonly [Moment, Moment] {
  const { from = 0 } = outage ?? {};
  const refused = { at: from, text: 'etcd refuses connections' };
  const at = from + outageMs;
  if (lengthMs >= at) return [refused, { at, text: 'etcd accepts connections' }];
  const how = isHung ? 'was stopped' : 'had ended';
  return [refused, { at: lengthMs, text: `the test ${how}, before etcd was there` }];
}

export function explainLateStart({ lengthMs, outage, seen: [first] }: Attempt): readonly string[] {
  const { from = 0 } = outage ?? {};
  if (first !== undefined) {
    const after = seconds(first.at - from);
    return [`The first request arrived after ${after}, and the test failed all the same.`];
  }
  return [
    lengthMs < from + outageMs
      ? `The application gave up after ${seconds(lengthMs - from)}.`
      : `etcd was there after ${seconds(outageMs)}, but the application sent it no request.`,
    'Some clients back off for long after a failed connection; a new client connects at once.',
  ];
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
