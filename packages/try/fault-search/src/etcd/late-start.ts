// Describes what an application did before etcd had started. The trace does not record rejected connections, so the
// description is inferred from the time of the first request and from how the run ended.
import { outageMs } from '@corral/fault-proxy';
import { formatSeconds } from '@corral/kit';
import type { TraceEvent } from '../runs/protocol-wording.js';
import type { TestRun } from '../runs/test-run.js';

export function listLateStartEvents({ lengthMs, isHung, outage }: TestRun): readonly TraceEvent[] {
  const outageStart = outage?.from ?? 0;
  const outageEnd = outageStart + outageMs;
  return [
    { at: outageStart, text: 'etcd refuses connections' },
    lengthMs >= outageEnd
      ? { at: outageEnd, text: 'etcd accepts connections' }
      : {
          at: lengthMs,
          text: `the test ${isHung ? 'was killed' : 'finished'} before etcd had started`,
        },
  ];
}

export function explainLateStart({ lengthMs, outage, seen: [first] }: TestRun): readonly string[] {
  const outageStart = outage?.from ?? 0;
  if (first !== undefined) {
    const delay = formatSeconds(first.at - outageStart);
    return [`The first request arrived after ${delay}, but the test still failed.`];
  }
  return [
    lengthMs < outageStart + outageMs
      ? `The application gave up after ${formatSeconds(lengthMs - outageStart)}.`
      : `etcd was available after ${formatSeconds(outageMs)}, but the application never sent a request.`,
    'Some clients back off for a long time after a failed connection attempt. A new client connects immediately.',
  ];
}
