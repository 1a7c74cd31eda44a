// In strict mode, every failed test is a finding, and no run is paused. The test's own failure
// explains the finding, so there is no message.
import { createFailedRunRule } from '../analysis/failed-run.js';

export const testFailed = createFailedRunRule('test-failed', (_analysis, { isStrict }) =>
  isStrict ? { category: 'finding', message: '' } : undefined,
);
