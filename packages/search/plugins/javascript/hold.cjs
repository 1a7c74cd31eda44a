// Delays a test's cleanup while Corral's hold file exists, so that Corral can watch the application
// before the hooks shut it down.
'use strict';

// These are captured at startup, because tests may replace them with fakes.
const { existsSync } = require('fs');
const { setTimeout } = require('timers');
const { emit, now } = require('./events.cjs');

/** The name of the variable is `holdFileVariable` in src/runners/runner.ts. */
const holdFile = process.env['CORRAL_TRY_HOLD'];
const pollIntervalMs = 20;
const holdMsMax = 60000;

/**
 * Waits while the hold file exists, emits the start of the cleanup, and then calls `startCleanup`.
 *
 * @param {(value?: undefined) => void} startCleanup
 */
function holdCleanup(startCleanup) {
  const deadline = now() + holdMsMax;
  poll();

  function poll() {
    if (holdFile && existsSync(holdFile) && now() < deadline) {
      setTimeout(poll, pollIntervalMs);
      return;
    }
    emit({ type: 'cleanup', at: now() });
    startCleanup();
  }
}

module.exports = { holdCleanup };
