// The counting and logging of slow requests.
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import {
  StoreDurations,
  createSlowRequestLogger,
} from '../../../../src/api/v3/calls/store-durations.js';
import { commandType } from '../../../../src/api/v3/machine/commands.js';

it('counts every slow request, and logs at most one line per second', async () => {
  const clock = new ManualClock();
  const log = new RecordingLog();
  const times = new StoreDurations(clock, 100);
  times.onSlow = createSlowRequestLogger(log, clock);
  const startedAt = clock.now();
  const success = { ok: true, response: undefined } as const;

  await clock.advance(100);
  times.recordApply(commandType.put, success, startedAt);
  await clock.advance(1);
  times.recordApply(commandType.put, success, startedAt);
  times.recordRange(true, startedAt, clock.now());
  times.recordReadOnlyTxn(startedAt);
  await clock.advance(1_000);
  times.recordReadOnlyTxn(startedAt);

  expect(times.render()).toContain('etcd_server_slow_apply_total 4');
  expect(log.lines).toMatchObject([
    { message: 'apply request took too long', fields: { operation: 'Put', tookMs: 101 } },
    { fields: { operation: 'read-only txn', tookMs: 1_101, othersSinceLastLine: 2 } },
  ]);
});
