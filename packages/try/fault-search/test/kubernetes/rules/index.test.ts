// Tests what the list of rules adds to the single rules: strict mode, and marking the test's requests in baseline runs.
import { inferRoles } from '@corral/fault-proxy/kubernetes';
import { notObserved } from '@corral/kit';
import { expect, it } from 'vitest';
import { applyRules } from '../../../src/classifier/rule.js';
import type { Evidence, RuleMatch } from '../../../src/classifier/rule.js';
import { getRequests } from '../../../src/kubernetes/analysis/timeline.js';
import { createRules } from '../../../src/kubernetes/rules/index.js';
import type { Script } from '../scripted-run.js';
import {
  createEvidence,
  recordFaulted,
  startOrder,
  statusOperator,
  stuckOperator,
} from './evidence.js';

function diagnose(script: Script, overrides: Partial<Evidence> = {}): RuleMatch | undefined {
  const evidence = createEvidence(script, overrides);
  const roles = inferRoles(evidence.baselines.flatMap(getRequests), { usesDirect: false });
  return applyRules(createRules(roles), evidence);
}

it("postpones a failed test's paused run in strict mode", () => {
  expect(diagnose(stuckOperator(), { isStrict: true })).toMatchObject({
    category: 'to-review',
    next: undefined,
    refinement: { purpose: 'repetition', isUrgent: false },
  });
});

it.each([
  ['outside strict mode', stuckOperator(), false],
  ['for a passed test', statusOperator({ phase: 'Done' }, { phase: 'Failed' }), true],
  ['that needs no further run', stuckOperator(40_000), true],
])('keeps a finding %s', (_, script, isStrict) => {
  expect(diagnose(script, { isStrict })?.category).toBe('finding');
});

it('names the skipped checks of a failed test whose objects were not recorded', () => {
  const run = { ...recordFaulted(stuckOperator()), objectChanges: notObserved('lost') };

  expect(diagnose(stuckOperator(), { run })).toMatchObject({
    rule: 'wrong-result',
    message: 'The operator had not recovered when the test failed.',
    skippedChecks: [{ rule: 'duplicate' }, { rule: 'changed-state' }],
  });
});

it("compares a failed test with the same step of baseline runs that did not mark the test's requests", () => {
  const script: Script = (run) => {
    run.hasOperatorProcess = true;
    run.isInspected = run.options.failure !== undefined;
    if (startOrder(run)) {
      run.write('test', 'create', 'Order coffee');
    } else {
      run.write('operator', 'create', 'Claim a');
      run.fail('too many calls');
    }
  };

  expect(diagnose(script)).toMatchObject({ rule: 'unexplained', differences: [] });
});
