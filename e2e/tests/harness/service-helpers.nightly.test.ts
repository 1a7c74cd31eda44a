// Runs each test of service-helpers.test.ts on the other runtime.
import { describeExec, describeFailedTest, describeWaits } from './support/service-helpers.js';

describeExec('docker');
describeWaits('process');
describeFailedTest('docker');
