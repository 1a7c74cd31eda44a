// Runs each test of runbooks.test.ts on the other runtime.
import { describeRunbooks } from './support/runbooks.js';

describeRunbooks('docker');
