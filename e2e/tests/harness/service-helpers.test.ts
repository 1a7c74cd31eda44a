// Tests the helpers for a user's own service: commands, waits for units and ports, and the logs of a
// failed test.
// Each test runs on one runtime here, and on the other in service-helpers.nightly.test.ts.
import { describeExec, describeFailedTest, describeWaits } from './support/service-helpers.js';

describeExec('process');
describeWaits('docker');
describeFailedTest('process');
