// Runs the contract tests on both clocks, plus tests that need the real clock.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { setPauseAwareTimer, systemClock } from '../../src/seams/clock.js';
import { ManualClock } from '../../src/testing/manual-clock.js';
import { describeClock } from './clock.contract.js';

describeClock('systemClock', () => ({ clock: systemClock, until: (promise) => promise }));

describeClock('ManualClock', () => {
  const clock = new ManualClock();
  return {
    clock,
    until: async (promise) => {
      const settled = promise.then(
        () => true,
        () => true,
      );
      for (let i = 0; i < 1_000; i += 1) {
        if (await Promise.race([settled, clock.advance(1)])) break;
      }
      return promise;
    },
  };
});

it('fires an awake timer after the events that arrived while the process was blocked', async () => {
  const events: string[] = [];

  const timerFired = new Promise<void>((resolve) => {
    setPauseAwareTimer(systemClock, 50, () => {
      events.push('timer');
      resolve();
    });
  });
  setImmediate(() => events.push('input'));
  const busyUntil = performance.now() + 100;
  while (performance.now() < busyUntil);
  await timerFired;

  expect(events).toEqual(['input', 'timer']);
});

it('fires an awake timer only after its full delay, unless it is canceled', async () => {
  const clock = new ManualClock();
  const fired: string[] = [];
  setPauseAwareTimer(clock, 95, () => fired.push('kept'));
  const canceledTimer = setPauseAwareTimer(clock, 95, () => fired.push('cancelled'));

  await clock.advance(94);
  const firedBeforeDelay = [...fired];
  canceledTimer.cancel();
  await clock.advance(1);

  expect([firedBeforeDelay, fired]).toEqual([[], ['kept']]);
});

it('does not keep the process alive for background timers', async () => {
  const source = new URL('../../dist/index.js', import.meta.url).href;
  const program = `import { systemClock } from ${JSON.stringify(source)};
    systemClock.setTimer(3_600_000, () => {}, { background: true });
    systemClock.setTimer(2 ** 40, () => {}, { background: true });
    systemClock.every(1_000_000, () => {}, { background: true });
    console.log('armed');`;

  const result = await promisify(execFile)(
    process.execPath,
    ['--input-type=module', '-e', program],
    {
      timeout: 15_000,
    },
  );

  expect(result.stdout).toBe('armed\n');
});

it('fires a timer whose time has passed, without a warning from Node', async () => {
  const source = new URL('../../dist/index.js', import.meta.url).href;
  const program = `import { systemClock } from ${JSON.stringify(source)};
    systemClock.setTimer(3_600_000, () => {}, { background: true });
    systemClock.setTimer(-0.5, () => console.log('fired'));`;

  const args = ['--input-type=module', '-e', program];
  const result = await promisify(execFile)(process.execPath, args);

  expect(result).toEqual({ stdout: 'fired\n', stderr: '' });
});
