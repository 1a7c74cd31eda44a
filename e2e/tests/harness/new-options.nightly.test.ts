// Runs each test of new-options.test.ts on the other runtime.
import { describeNewCloudConfigKey, describeNewFlags } from './support/new-options.js';

describeNewCloudConfigKey('process');
describeNewFlags('docker');
