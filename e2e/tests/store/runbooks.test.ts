// Runs the commands of docs/guides/runbooks.md, two runbooks on each default cluster. Only the certificate is
// created differently. After every step, `corral status` must reach the state that the page names, and agree
// with etcd itself.
// Each test runs on one runtime here, and on the other in runbooks.nightly.test.ts.
import { describeRunbooks } from './support/runbooks.js';

describeRunbooks('process');
