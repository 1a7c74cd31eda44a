// The rule for strict mode, in which every failed test is a finding at once. The message is empty, because the
// test's own failure explains the finding.
import { createFailedRunRule } from '../analysis/failed-run.js';

export const testFailed = createFailedRunRule('test-failed', (_analysis, { isStrict }) =>
  isStrict ? { category: 'finding', message: '' } : undefined,
);
