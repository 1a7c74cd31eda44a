// Tests that a check whose evidence is missing reaches every report of a search, and never counts as survived.
import { notObserved } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { Category, ClassifiedOutcome } from '../../src/classifier/outcome.js';
import { skipCheck } from '../../src/classifier/rule.js';
import { explainVerdict } from '../../src/findings/verdict.js';
import { renderFindings, toReportObject, withAccepted } from '../../src/index.js';
import {
  createFindings,
  createOutcome,
  parseRun,
  renderJunit,
  renderPage,
} from '../support/runs.js';
import { searchSuite, surviving } from '../support/simulated-search.js';

const skippedChecks = [{ rule: 'leaked-lock', reason: 'etcd did not respond' }];
const sentence = 'Skipped checks: leaked-lock (etcd did not respond)';

function createSkip(rank: Category, checks = skippedChecks): ClassifiedOutcome {
  return createOutcome(parseRun('Put a !refused'), { rank, skippedChecks: checks });
}

describe('a search in which a rule lacks its evidence', async () => {
  const rules = [
    { name: 'leaked-lock', check: () => skipCheck(notObserved('etcd did not respond')) },
  ];
  const { result, progress } = await searchSuite(
    { a: surviving('Put a') },
    { selection: { rules } },
  );

  it('names the check in the headline, and reports no success', () => {
    expect(explainVerdict(result)).toEqual({
      verdict: 'untested',
      headline: `No result: no run with a fault could be decided. ${sentence}`,
    });
    expect(renderFindings(result, [])).toContain(
      '… 1 undecided: the test passed, but some checks were skipped\n',
    );
    expect(progress).toContain('Put a#1=answer-lost, undecided');
  });

  it('lists the run as undecided in the JSON, with the check and its reason', () => {
    expect(toReportObject(result, [])).toMatchObject({
      counts: { undecided: 1 },
      skippedChecks: [{ ...skippedChecks[0], faults: 1 }],
      survived: [],
      undecided: [{ test: 'a', evidence: 'leaked-lock', skippedChecks }],
    });
  });

  it('shows no success in the JUnit and HTML reports', () => {
    const message = `undecided: the test passed, but some checks were skipped: Corral lacks the evidence for a check. ${sentence}.`;

    expect(renderJunit(result)).toContain(`<skipped message="${message}"/>`);
    expect(renderPage(result)).toContain(`<h1><b>?</b> No result`);
    expect(renderPage(result)).toContain(sentence);
  });

  it('marks the HTML report as undecided if another run has survived', () => {
    const findings = createFindings([createSkip('survived', []), createSkip('undecided')]);

    expect(renderPage(findings)).toContain(`<h1><b>…</b> No findings`);
  });
});

describe('the skipped checks of a search', () => {
  it.each<Category>(['undecided', 'expected', 'passed-up', 'unattributed', 'to-review', 'finding'])(
    'include those of a run of the category %s',
    (category) => {
      expect(explainVerdict(createFindings([createSkip(category)])).headline).toContain(sentence);
    },
  );

  it('stay in the headline next to a finding, also once it is accepted', () => {
    const result = createFindings([createSkip('finding', []), createSkip('undecided')]);

    expect([result, withAccepted(result)].map((each) => explainVerdict(each).headline)).toEqual([
      `1 finding, caused by 1 of 2 faults. ${sentence}`,
      `No new findings: the tests fail with 1 accepted fault. ${sentence}`,
    ]);
  });

  it('are counted for each rule and reason, and the headline names every rule', () => {
    const checks = ['a 1', 'b 1', 'a 1', 'a 2', 'c 3', 'd 4', 'd 5', 'e 5'].map((text) => ({
      rule: text.charAt(0),
      reason: `reason ${text.charAt(2)}`,
    }));
    const result = createFindings(checks.map((check) => createSkip('undecided', [check])));

    expect(explainVerdict(result).headline).toContain(
      'Skipped checks: a, b (reason 1); a (reason 2); c (reason 3); d, e (for other reasons, which -o json lists)',
    );
    expect(toReportObject(result, [])).toMatchObject({
      skippedChecks: [2, 1, 1, 1, 1, 1, 1].map((faults) => ({ faults })),
    });
  });

  it('are absent from the reports if every check was made', () => {
    const result = createFindings([
      createOutcome(parseRun('Put a !refused'), { rank: 'survived' }),
    ]);

    expect(JSON.stringify(toReportObject(result, [])).match(/"skippedChecks":.{2}/g)).toEqual([
      '"skippedChecks":[]',
    ]);
    expect(renderPage(result)).toContain('<h1><b>✓</b> Your application survived the fault</h1>');
  });

  it.each([
    [[[]], 'ended too early to tell whether the application recovers\n'],
    [[[], skippedChecks], 'the application recovers, or some checks were skipped\n'],
  ])('are told apart from tests that ended too early (%#)', (checkLists, label) => {
    const outcomes = checkLists.map((checks) => createSkip('undecided', checks));

    expect(renderFindings(createFindings(outcomes), [])).toContain(label);
  });
});
