// The last rule for a passed test. A run only counts as survived if its objects were compared.
import type { MissingObservation } from '@corral/kit/internal';
import type { Diagnosis, Evidence, Rule } from '../../classifier/rule.js';
import { observeObjects } from '../analysis/differences.js';
import { analyzePassedRun, uncomparedRunsMax } from '../analysis/passed-run.js';
import { listSkippedChecks } from '../analysis/skipped-checks.js';

export const uncomparedObjects: Rule = {
  name: 'uncompared-objects',
  check(evidence) {
    const { run, baselines } = evidence;
    if (run.code !== 0) return undefined;
    const result = analyzePassedRun(evidence);
    if (result.kind === 'present') return undefined;
    const needsBaseline =
      observeObjects(run).kind === 'present' &&
      baselines.length <= uncomparedRunsMax &&
      baselines.every((baseline) => observeObjects(baseline).kind === 'missing');
    const next = needsBaseline ? ({ purpose: 'control', isUrgent: true } as const) : undefined;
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
