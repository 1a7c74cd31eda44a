// Classifies a scripted run with the complete list of etcd rules, so that precedence counts too.
import { classify } from '../../../src/classifier/classify.js';
import type { Evidence, FollowUp } from '../../../src/classifier/rule.js';
import { etcdRules } from '../../../src/etcd/rules/index.js';
import type { TestFailure } from '../../../src/runners/runner.js';
import { formatFaultId } from '../../../src/runs/fault-id.js';
import type { TestRun } from '../../../src/runs/test-run.js';
import { recordRun } from '../scripted-run.js';
import type { RunScript } from '../scripted-run.js';

export type Scenario = RunScript & {
  readonly baseline: string | RunScript;
  /** A repetition in which the test was held. */
  readonly held?: RunScript;
  /** A run of the same test with another fault. */
  readonly probe?: RunScript;
  readonly isStrict?: boolean;
};

export type Judgment = {
  /** The category and the rule, such as `finding leaked-lock`, or only the category without a rule. */
  readonly verdict: string;
  /** Each request of the proof, followed by its label in parentheses. */
  readonly proof: readonly string[];
  /** The run that a rule has asked for. Runs that only confirm the cause are left out. */
  readonly next: FollowUp | undefined;
};

export const injectedError: TestFailure = {
  kind: 'error',
  origin: 'application',
  message: 'rpc error: code = Unavailable desc = connection reset (injected by corral)',
  file: 'app_test.go',
  line: 20,
};
export const wrongValue: TestFailure = {
  kind: 'assertion',
  message: 'expected 2, got 1',
  file: 'app_test.go',
  line: 30,
};
export const timeout: TestFailure = { kind: 'timeout', message: 'Timeout of 2000ms exceeded' };

/** The overrides for a run that was killed before its runner reported anything. */
export const killed: Partial<TestRun> = { code: 137, isHung: true, result: { status: 'not-run' } };
/** The overrides for a failed command that no runner recognizes. */
export const failedCommand: Partial<TestRun> = { code: 1, result: undefined, test: undefined };

export function judge(scenario: Scenario): Judgment {
  const { baseline: script, held, probe, isStrict = false } = scenario;
  const baseline = recordRun(typeof script === 'string' ? { trace: script } : script);
  const record = (faulted: RunScript): TestRun => ({ ...recordRun(faulted), baseline });
  const run = record(scenario);
  if (run.failure === undefined) throw new Error('the trace has no fault');
  const probeRun = probe && record(probe);
  const probeId = probeRun?.failure && formatFaultId(probeRun.failure);
  const evidence: Evidence = {
    run,
    baselines: [baseline, baseline],
    repetitions: held === undefined ? [] : [{ ...record(held), isHeld: true }],
    findProbe: (fault) => (formatFaultId(fault) === probeId ? probeRun : undefined),
    isSelected: false,
    isStrict,
  };
  const tallies = { all: { total: 2, failed: 0 }, controls: { total: 0, failed: 0 } };
  const { outcome, next } = classify(run.failure, evidence, etcdRules, tallies);
  const { rank: category, evidence: rule, proof = [] } = outcome.classification;
  return {
    verdict: rule === category ? category : `${category} ${rule}`,
    proof: proof.map(({ request, label }) => `${request.text} (${label})`),
    next: next?.isUrgent === true ? next : undefined,
  };
}
