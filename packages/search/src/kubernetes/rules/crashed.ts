// The operator panicked or stopped watching. The state of its objects is only a consequence.
import type { Rule } from '../../classifier/rule.js';
import { describeCrash } from '../analysis/crash.js';

export const crashed: Rule = {
  name: 'crashed',
  check({ run, baselines }) {
    const message = describeCrash(run, baselines);
    return message === undefined ? undefined : { category: 'finding', message, differences: [] };
  },
};
