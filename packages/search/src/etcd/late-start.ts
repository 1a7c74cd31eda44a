// Tells what an application did while etcd was not there yet. Refused connections leave no trace at the proxy: the time
// of the application's end, and of its first request, tell what became of them.
import { outageMs } from '@corral/witness';
import type { TestRun } from '../runs/test-run.js';
import type { Moment } from '../runs/dialect.js';

export function momentsOf({ lengthMs, isHung, outage }: TestRun): readonly [Moment, Moment] {
  const { from = 0 } = outage ?? {};
  const refused = { at: from, text: 'etcd refuses connections' };
  const at = from + outageMs;
  if (lengthMs >= at) return [refused, { at, text: 'etcd accepts connections' }];
  const how = isHung ? 'was killed' : 'finished';
  return [refused, { at: lengthMs, text: `the test ${how} before etcd had started` }];
}

export function explainLateStart({ lengthMs, outage, seen: [first] }: TestRun): readonly string[] {
  const { from = 0 } = outage ?? {};
  if (first !== undefined) {
    const after = seconds(first.at - from);
    return [`The first request arrived after ${after}, but the test still failed.`];
  }
  return [
    lengthMs < from + outageMs
      ? `The application gave up after ${seconds(lengthMs - from)}.`
      : `etcd was available after ${seconds(outageMs)}, but the application never sent a request.`,
    'Some clients back off for a long time after a failed connection attempt. A new client connects immediately.',
  ];
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
