// The last rule for a passed test. A run only counts as survived if its objects were compared.
import type { MissingObservation } from '@corral/kit';
import type { Diagnosis, Evidence, Rule } from '../../classifier/rule.js';
import { analyzePassedRun, needsBaseline } from '../analysis/passed-run.js';
import { listSkippedChecks } from '../analysis/skipped-checks.js';

export const uncomparedObjects: Rule = {
  name: 'uncompared-objects',
  check(evidence) {
    if (evidence.run.code !== 0) return undefined;
    const result = analyzePassedRun(evidence);
    if (result.kind === 'present') return undefined;
    const next = needsBaseline(result.reason, evidence)
      ? ({ purpose: 'control', isUrgent: true } as const)
      : undefined;
    return { ...diagnoseUncompared(result, evidence), next };
  },
};

export function diagnoseUncompared(missing: MissingObservation, evidence: Evidence): Diagnosis {
  return {
    category: 'undecided',
    message: 'Corral cannot tell whether the objects ended up in the usual state.',
    skippedChecks: listSkippedChecks(missing, evidence),
  };
}
