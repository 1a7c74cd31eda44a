// Delays a test's cleanup, so that Corral can observe the application for longer before the hooks
// shut it down. Corral requests the delay by creating a file (the "hold file"), and ends it by
// deleting that file.
'use strict';

// Save these at startup, because tests may replace the originals with fakes.
const { existsSync } = require('fs');
const { setTimeout } = require('timers');
const { emit, now } = require('./events.cjs');

/** The variable's name must match `holdFileVariable` in src/runners/runner.ts. */
const holdFile = process.env['CORRAL_TRY_HOLD'];
const pollIntervalMs = 20;
const holdMsMax = 60000;

/**
 * Waits until Corral deletes `holdFile`, then emits a `cleanup` event and calls `startCleanup`.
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
