// Tests when the monitor searches the histories and the members' logs.
import type { Operation } from '@corral/history-checker';
import { expect, it } from 'vitest';
import { ViolationMonitor } from '../../src/check/violation-monitor.js';
import { shortHistoryMax } from '../../src/engine/verification-budget.js';
import { installFakeClock } from '../support/fake-clock.js';

const readOfUnwrittenValue: Operation = {
  client: 0,
  key: 'k',
  invokedAt: 0,
  returnedAt: 1,
  action: { kind: 'get', quorum: true },
  outcome: {
    kind: 'ok',
    node: { value: 'x', modifiedIndex: 1, createdIndex: 1 },
    previous: undefined,
  },
};

function monitorViolation(operations: number): ViolationMonitor {
  const settledHistory = { operations: [readOfUnwrittenValue], marks: [] };
  return new ViolationMonitor({ workloads: [{ counts: { operations } as never, settledHistory }] });
}

it('finds a violation in a short history during a round', async () => {
  const clock = installFakeClock();
  await using monitor = monitorViolation(shortHistoryMax);

  await clock.advance(2_000);

  expect(monitor.signal.aborted).toBe(true);
  expect(await monitor.isFalseAlarm()).toBe(false);
});

it('searches a long history only between rounds', async () => {
  const clock = installFakeClock();
  await using monitor = monitorViolation(shortHistoryMax + 1);

  await clock.advance(10_000);
  expect(monitor.signal.aborted).toBe(false);

  await monitor.verify();
  expect(monitor.signal.aborted).toBe(true);
});

it('does not take unreadable logs for a crash, and reads them again after the next round', async () => {
  let isReadable = false;
  const hasCrashed = () =>
    isReadable ? Promise.resolve(true) : Promise.reject(new Error('unreadable'));
  await using monitor = new ViolationMonitor({ workloads: [], hasCrashed });

  await monitor.verify();
  expect(monitor.signal.aborted).toBe(false);

  isReadable = true;
  await monitor.verify();
  expect(monitor.signal.aborted).toBe(true);
});
