// The support for failed vitest tests that only Corral's other packages use. It may change in any release.
export { locateTestResults } from '../check/test-location.js';
export { openTestResults, toHeadline } from '../check/test-results.js';
export { appendToError, trackWorkloads } from '../check/test-workloads.js';
export type { TestWorkloads } from '../check/test-workloads.js';
