// Runs each test of runbooks.test.ts in containers.
import { describeRunbooks } from './support/runbooks.js';

describeRunbooks('docker');
