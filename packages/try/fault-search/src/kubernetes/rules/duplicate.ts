// Rules for an operator that created an object too often. They do not request a run with more time to recover,
// because waiting cannot undo the extra creation.
import type { Diagnosis } from '../../classifier/rule.js';
import { isDuplicate } from '../analysis/differences.js';
import { createFailedRunRule } from '../analysis/failed-run.js';
import { createPassedRunRule } from '../analysis/passed-run.js';

const diagnosis: Diagnosis = {
  category: 'finding',
  message: 'The operator created more objects than it does without the fault.',
};

export const duplicateInFailedRun = createFailedRunRule('duplicate', ({ differences }) =>
  differences.kind === 'present' && differences.value.some(isDuplicate) ? diagnosis : undefined,
);

export const duplicateInPassedRun = createPassedRunRule('duplicate', ({ differences }) =>
  differences.some(isDuplicate) ? diagnosis : undefined,
);
