// The matchers for vitest, and the support for failed tests.
export { expect, test } from '../check/vitest.js';
export { locateTestResults } from '../check/test-location.js';
export { openTestResults, toHeadline } from '../check/test-results.js';
export { appendToError, trackWorkloads } from '../check/test-workloads.js';
export type { TestWorkloads } from '../check/test-workloads.js';
