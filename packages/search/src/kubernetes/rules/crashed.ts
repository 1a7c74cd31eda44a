// The rule for an operator that panicked or stopped watching. It reports no object differences, because they are
// only a consequence of the crash.
import type { Rule } from '../../classifier/rule.js';
import { describeCrash } from '../analysis/crash.js';

export const crashed: Rule = {
  name: 'crashed',
  check({ run, baselines }) {
    const message = describeCrash(run, baselines);
    return message === undefined ? undefined : { category: 'finding', message, differences: [] };
  },
};
