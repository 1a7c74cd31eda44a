import { notObserved } from '@corral/kit/internal';
import { describe, expect, it } from 'vitest';
import { classify } from '../../src/classifier/classify.js';
import type { Assessment } from '../../src/classifier/classify.js';
import type { Category } from '../../src/classifier/outcome.js';
import { skipCheck } from '../../src/classifier/rule.js';
import type { Evidence, Rule } from '../../src/classifier/rule.js';
import type { TestRun } from '../../src/index.js';
import { parseRun } from '../support/runs.js';
import { refusePut } from '../support/simulated-search.js';

const fault = refusePut('a');
const passed = parseRun('Put a !refused', { failure: fault });
const failed = { ...passed, code: 1 };

function createRule(category: Category): Rule {
  return { name: `always-${category}`, check: () => ({ category, message: '' }) };
}

function assess(run: TestRun, rules: readonly Rule[], evidence?: Partial<Evidence>): Assessment {
  const defaults = { repetitions: [], baselines: [], isSelected: false, isStrict: false };
  return classify(fault, { run, findProbe: () => undefined, ...defaults, ...evidence }, rules, {
    all: { total: 4, failed: 0 },
    controls: { total: 1, failed: 0 },
  });
}

it.each<[string, Partial<TestRun>, Category]>([
  ['a request that was not sent', { seen: [], code: 1 }, 'missed'],
  ['a late start without a connection', { failure: { ...fault, name: '' } }, 'missed'],
  ['a fault that degraded to another', { failure: { ...fault, kind: 'no-leader' } }, 'missed'],
  ['a double fault that was injected once', { failure: { ...fault, times: 2 } }, 'missed'],
  ['a test that did not run', { result: { status: 'not-run' } }, 'missed'],
  ['a test that skipped itself', { result: { status: 'skipped' } }, 'skipped'],
])('counts a run as neither passed nor failed because of %s', (_, overrides, category) => {
  expect(assess({ ...passed, ...overrides }, [createRule('finding')])).toMatchObject({
    outcome: { verdict: 'missed', tries: 0, classification: { rank: category } },
    next: undefined,
  });
});

it.each<[string, TestRun, Category[], Category, string]>([
  ['a passed test that no rule matches', passed, [], 'survived', 'survived'],
  ['a failed test that no rule matches', failed, [], 'finding', 'test-failed'],
  [
    'a failed test that two rules match',
    failed,
    ['expected', 'finding'],
    'expected',
    'always-expected',
  ],
  ['a passed test whose rule is undecided', passed, ['undecided'], 'undecided', 'always-undecided'],
  ['a failed test whose rule is undecided', failed, ['undecided'], 'to-review', 'always-undecided'],
])('picks the category and the rule for %s', (_, run, categories, category, rule) => {
  const { classification } = assess(run, categories.map(createRule)).outcome;

  expect(classification).toMatchObject({ rank: category, evidence: rule });
});

it.each<[Category, Category, string]>([
  ['passed-up', 'finding', 'test-failed'],
  ['to-review', 'finding', 'always-to-review'],
  ['undecided', 'finding', 'always-undecided'],
  ['finding', 'finding', 'always-finding'],
])(
  'in strict mode, reports a run of the category %s as a %s under the rule name %s',
  (diagnosed, category, rule) => {
    const { classification } = assess(failed, [createRule(diagnosed)], { isStrict: true }).outcome;

    expect(classification).toMatchObject({ rank: category, evidence: rule });
  },
);

it.each([
  ['hung', 'hung'],
  ['unexplained', 'test-failed'],
])('in strict mode, reports a run to review of the rule %s as %s, and says why', (name, rule) => {
  const check = () => ({ category: 'to-review', message: 'It is odd.' }) as const;

  expect(
    assess(failed, [{ name, check }], { isStrict: true }).outcome.classification,
  ).toMatchObject({
    rank: 'finding',
    evidence: rule,
    said: 'It is odd. Only --only and --strict report this as a finding.',
  });
});

it('does not report a bug in strict mode when the faulted request may come from the test code', () => {
  const check = () => ({ category: 'to-review', message: '', isSenderInDoubt: true }) as const;

  const { outcome } = assess(failed, [{ name: 'doubtful', check }], { isStrict: true });

  expect(outcome.classification.rank).toBe('to-review');
});

it('needs two failed reruns to confirm a failure, and does not count a rerun that Corral paused', () => {
  const delayedRun = { ...failed, isHeld: true };

  expect(assess(failed, [], { repetitions: [failed, failed] })).toMatchObject({
    outcome: { verdict: 'broken', failed: 3 },
    next: undefined,
  });
  expect(assess(failed, [], { repetitions: [failed, delayedRun] })).toMatchObject({
    outcome: { verdict: 'unclear', failed: 2 },
    next: { purpose: 'repetition' },
  });
});

it.each<Category>(['undecided', 'unattributed', 'test-request', 'expected', 'passed-up'])(
  'does not give a passed run of the category %s the verdict "survived"',
  (category) => {
    expect(assess(passed, [createRule(category)]).outcome.verdict).toBe('unclear');
  },
);

describe('a rule that lacks its evidence', () => {
  const skipping = ['a', 'b'].map((name) => ({
    name,
    check: () => skipCheck(notObserved(`no ${name}`)),
  }));
  const skippedChecks = ['a', 'b'].map((rule) => ({ rule, reason: `no ${rule}` }));

  it('makes a passed run undecided, which would otherwise have survived', () => {
    expect(assess(passed, []).outcome.verdict).toBe('survived');
    expect(assess(passed, skipping).outcome).toMatchObject({
      verdict: 'unclear',
      classification: { rank: 'undecided', evidence: 'a', skippedChecks },
    });
  });

  it('lets a later rule decide, and adds to the checks that this rule has skipped', () => {
    const own = { rule: 'c', reason: 'no c' };
    const check = () => ({ category: 'to-review', message: '', skippedChecks: [own] }) as const;

    expect(
      assess(passed, [...skipping, { name: 'c', check }]).outcome.classification,
    ).toMatchObject({
      rank: 'to-review',
      evidence: 'c',
      skippedChecks: [...skippedChecks, own],
    });
  });

  it('does not hide a failed test', () => {
    expect(assess(failed, skipping).outcome.classification).toMatchObject({
      rank: 'finding',
      evidence: 'test-failed',
    });
  });
});
