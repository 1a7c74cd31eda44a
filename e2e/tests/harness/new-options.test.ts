// Tests the loop of docs/guides/hack-on-a-component.md: add an option to the sources, deploy it and set it.
// Each test runs on one runtime here, and on the other in new-options.nightly.test.ts.
import { describeNewCloudConfigKey, describeNewFlags } from './support/new-options.js';

describeNewCloudConfigKey('docker');
describeNewFlags('process');
