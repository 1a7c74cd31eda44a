// Rules for an operator that panicked or stopped watching. They report no object differences, because they are
// only a consequence of the crash.
import { basename } from 'node:path';
import type { Rule } from '../../classifier/rule.js';
import { findFaultedRequest } from '../../runs/test-run.js';
import { describeCrash } from '../analysis/crash.js';
import { listRecoveredPanics } from '../analysis/recovered-panics.js';

export const crashed: Rule = {
  name: 'crashed',
  check({ run, baselines }) {
    const message = describeCrash(run, baselines);
    return message === undefined ? undefined : { category: 'finding', message, differences: [] };
  },
};

/**
 * Matches a panic that controller-runtime recovered from after the fault. A panic is a bug even if a retry
 * succeeds, so this rule needs neither a failed test nor further runs.
 */
export const panicked: Rule = {
  name: 'crashed',
  check({ run, baselines }) {
    const faultAt = run.from + (findFaultedRequest(run)?.at ?? 0);
    const panics = listRecoveredPanics(run).filter(({ at }) => at >= faultAt);
    if (panics.length === 0) return undefined;
    const usualKeys = new Set(baselines.flatMap(listRecoveredPanics).map(({ key }) => key));
    const panic = panics.find(({ key }) => !usualKeys.has(key));
    if (panic === undefined) return undefined;
    const { frame, message, key } = panic;
    const location = frame === undefined ? '' : ` at ${basename(frame.file)}:${frame.line}`;
    return {
      category: 'finding',
      message: `The operator panicked${location}${message && `: ${message}`}.`,
      cause: `panic ${key}`,
      differences: [],
      isProven: true,
    };
  },
};
