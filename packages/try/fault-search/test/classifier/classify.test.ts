import { notObserved } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { classify } from '../../src/classifier/classify.js';
import type { Assessment } from '../../src/classifier/classify.js';
import type { Category } from '../../src/classifier/outcome.js';
import { skipCheck } from '../../src/classifier/rule.js';
import type { Diagnosis, Evidence, Rule } from '../../src/classifier/rule.js';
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

  it('is not listed if an earlier rule decides, and a rule that does not apply is no skip', () => {
    const rules = [{ name: 'none', check: () => undefined }, createRule('to-review'), ...skipping];

    expect(assess(passed, rules).outcome.classification).toMatchObject({
      evidence: 'always-to-review',
      skippedChecks: undefined,
    });
  });

  it('does not hide a failed test', () => {
    expect(assess(failed, skipping).outcome.classification).toMatchObject({
      rank: 'finding',
      evidence: 'test-failed',
      skippedChecks,
    });
  });

  it('is still listed if strict mode turns an expected failure into a finding', () => {
    const rules = [...skipping, createRule('expected')];

    expect(assess(failed, rules, { isStrict: true }).outcome.classification).toMatchObject({
      evidence: 'test-failed',
      skippedChecks,
    });
  });
});

function diagnosing(diagnosis: Partial<Diagnosis>): readonly Rule[] {
  return [{ name: 'rule', check: () => ({ category: 'to-review', message: '', ...diagnosis }) }];
}

it.each(['skipped', 'not-run'] as const)(
  'does not excuse a failed run whose test is reported as %s',
  (status) => {
    expect(assess({ ...failed, result: { status } }, []).outcome.classification.rank).toBe(
      'finding',
    );
  },
);

describe('a run that passed', () => {
  it('counts its repetitions as tries unless they were held, and has no failures if it survived', () => {
    const repetitions = [passed, passed, { ...passed, isHeld: true }];

    expect(assess(passed, [], { repetitions }).outcome).toMatchObject({
      tries: 3,
      failed: 0,
      plainTries: 4,
      plainFailed: 0,
    });
  });

  it('is confirmed by its rule alone, which counts the occurrences and picks the run to show', () => {
    const run = { ...passed };

    expect(assess(passed, diagnosing({})).outcome).toMatchObject({
      verdict: 'broken',
      failed: 1,
      shown: passed,
    });
    const { outcome } = assess(passed, diagnosing({ occurrences: 2, run }));
    expect(outcome.failed).toBe(2);
    expect(outcome.shown).toBe(run);
  });

  it('is not confirmed while its rule needs another run', () => {
    const next = { purpose: 'control' } as const;

    expect(assess(passed, diagnosing({ next }))).toMatchObject({
      outcome: { verdict: 'unclear' },
      next,
    });
  });
});

describe('a run that failed', () => {
  const refinement = { purpose: 'probe', fault } as const;

  it('needs no repetition if its rule has proven the bug', () => {
    expect(assess(failed, diagnosing({ isProven: true }))).toMatchObject({
      outcome: { verdict: 'broken' },
      next: undefined,
    });
  });

  it('is only reproduced by a repetition that fails in a reportable way', () => {
    const harmless = { ...failed, code: 2 };
    const check: Rule['check'] = ({ run }) => ({
      category: run === harmless ? 'passed-up' : 'finding',
      message: '',
    });

    expect(
      assess(failed, [{ name: 'rule', check }], { repetitions: [failed, passed, harmless] })
        .outcome,
    ).toMatchObject({ tries: 4, failed: 2 });
  });

  it('gives the rules only the held runs when they classify a repetition', () => {
    const held = { ...failed, isHeld: true };
    const check: Rule['check'] = ({ run, repetitions }) => {
      const isReportable = run === failed || (repetitions.length === 1 && repetitions[0] === held);
      return { category: isReportable ? 'finding' : 'expected', message: '' };
    };
    const repetitions = [{ ...failed }, held, { ...failed }];

    expect(assess(failed, [{ name: 'rule', check }], { repetitions }).outcome.failed).toBe(3);
  });

  it.each([
    [false, 3],
    [true, 2],
  ])('with isStrict %s, has %i tries after a plain and a paused repetition', (isStrict, tries) => {
    const repetitions = [failed, { ...failed, pause: { afterWrites: 0, quietMs: 1 } }];

    expect(assess(failed, [], { repetitions, isStrict }).outcome.tries).toBe(tries);
  });

  it('gets the run that refines its rule only once it is confirmed', () => {
    const rules = diagnosing({ refinement });

    expect(assess(failed, rules).next).toEqual({ purpose: 'repetition' });
    expect(assess(failed, rules, { repetitions: [failed, failed] }).next).toBe(refinement);
  });

  it.each<[string, Partial<Diagnosis>, string | undefined]>([
    ['rule', {}, 'cause'],
    ['test-failed', { refinement }, undefined],
    ['test-failed', { category: 'expected' }, undefined],
  ])('is named %s in strict mode after the diagnosis %j', (rule, diagnosis, cause) => {
    const { outcome } = assess(failed, diagnosing({ cause: 'cause', ...diagnosis }), {
      isStrict: true,
    });

    expect(outcome.classification).toMatchObject({ rank: 'finding', evidence: rule, cause });
  });

  it.each([
    [true, 'probe'],
    [false, 'repetition'],
  ])('keeps the requested run in strict mode only if it is urgent (%s)', (isUrgent, purpose) => {
    const rules = diagnosing({ next: { ...refinement, isUrgent } });

    expect(assess(failed, rules, { isStrict: true }).next?.purpose).toBe(purpose);
  });

  it("keeps a finding's message in strict mode", () => {
    const rules = diagnosing({ category: 'finding', message: 'A bug.' });

    expect(assess(failed, rules, { isStrict: true }).outcome.classification.said).toBe('A bug.');
  });
});
