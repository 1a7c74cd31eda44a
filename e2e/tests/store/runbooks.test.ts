// Runs the commands of docs/guides/runbooks.md, two runbooks on each default cluster. Only the certificate is
// created differently. After every step, `corral status` must reach the state that the page names, and agree
// with etcd itself.
// The tests run on process nodes here, and in containers in runbooks.nightly.test.ts.
import { describeRunbooks } from './support/runbooks.js';

describeRunbooks('process');
