import { describe, expect, it } from 'vitest';
import { deadWatch, idleDeadWatch } from '../../../src/etcd/rules/dead-watch.js';
import { recordRun } from '../scripted-run.js';
import {
  categorize,
  classifyRun,
  getHoldMs,
  injectedError,
  killed,
  timeout,
  wrongValue,
} from './scenario.js';
import type { Case } from './scenario.js';

const watch = 'Watch all below config/';
const event = `${watch}: put config/a`;
const baseline = `${watch}\nPut config/a\n${event}\n@1000 cleanup\ncancel`;
const heldControl = `${watch}\nPut config/a\n${event}\n@6600 cleanup`;
const closed = `${watch}\nPut config/a\n${event} !watch-ended`;

describe('the dead-watch rule, which detects a watch that is never reopened after it was closed', () => {
  describe('when the test keeps running long after the watch was closed', () => {
    const trace = `${closed}\n@10000 exit`;

    it('reports a bug when the client never reopens the watch', () => {
      expect(classifyRun({ baseline, trace, failure: wrongValue })).toEqual({
        verdict: 'finding dead-watch',
        proof: [`${watch} (closed, and never reopened)`, `${event} (never delivered)`],
        next: undefined,
      });
    });

    it.each([
      ['timed out', { failure: timeout }],
      ['hung', { overrides: killed }],
      ['only logged the error', { failure: wrongValue, output: [injectedError.message] }],
    ])('reports a bug when the test %s', (_, result) => {
      expect(classifyRun({ baseline, trace, ...result }).verdict).toBe('finding dead-watch');
    });

    it('asks for a manual review when the test passes', () => {
      expect(classifyRun({ baseline, trace }).verdict).toBe('to-review dead-watch');
    });

    it('reports no bug when the application passes the injected error on to the test', () => {
      expect(classifyRun({ baseline, trace, failure: injectedError }).verdict).toBe(
        'propagated injected-error',
      );
    });

    it('reports a bug when the client tries to resume the watch from a compacted revision', () => {
      const compacted = `${watch}\nPut config/a\n${event} !watch-compacted
        ${watch} (from 2) -> refused: its first revision is compacted
        @10000 exit`;

      expect(classifyRun({ baseline, trace: compacted, failure: wrongValue }).verdict).toBe(
        'finding dead-watch',
      );
    });

    it('reports a bug when the watch misses a write that bypassed the fault proxy', () => {
      const scenario = {
        baseline: `${watch}\nGet jobs/a\ndirect: Put config/a\n${event}`,
        trace: `${watch}\nGet jobs/a !unavailable\n@2100 Get jobs/a\ndirect: Put config/a\n@10000 exit`,
        failure: wrongValue,
      };

      expect(classifyRun(scenario).verdict).toBe('finding dead-watch');
    });

    it('reports a bug when an etcd v2 client stops polling for changes', () => {
      const poll =
        'Watch /v2/keys/config\nPUT /v2/keys/config/a\nWatch /v2/keys/config: set config/a';
      const scenario = {
        baseline: `${poll}\nWatch /v2/keys/config (from 3)\n@1000 exit`,
        trace: `${poll} !watch-ended\n@10000 exit`,
        failure: wrongValue,
      };

      expect(classifyRun(scenario).verdict).toBe('finding dead-watch');
    });

    it.each([
      ['to-review dead-watch', 'stays closed', ''],
      ['survived', 'is reopened', watch],
    ])('returns "%s" when the keys never change, and the watch %s', (verdict, _, recovery) => {
      const scenario = {
        baseline: `${watch}\nPut jobs/a`,
        trace: `${watch}\nPut jobs/a !unavailable\n@2100 Put jobs/a\n${recovery}\n@10000 exit`,
      };

      expect(classifyRun(scenario).verdict).toBe(verdict);
    });

    it.each([
      ['to-review dead-watch', { errorPath: 'discarded' }],
      ['finding dead-watch', { errorPath: 'checked' }],
      ['test-request', { isTest: true }],
    ] as const)('returns "%s" when the caller of the watch is %j', (verdict, caller) => {
      const callers = { [`${watch}#1`]: caller };

      expect(classifyRun({ baseline, trace, failure: wrongValue, callers }).verdict).toBe(verdict);
    });
  });

  it('stays undecided about an idle watch in a test that cannot be held', () => {
    const scripts = {
      baseline: `${watch}\nPut jobs/a`,
      trace: `${watch}\nPut jobs/a !unavailable\n@2100 Put jobs/a`,
    };

    expect(classifyRun(scripts)).toMatchObject({
      verdict: 'undecided dead-watch',
      next: undefined,
    });
  });

  it('reports no bug when the client would have canceled the watch at that point anyway', () => {
    const rest = 'Put config/b\n@1000 cleanup';
    const scenario = {
      baseline: `${watch}\nPut config/a\n${event}\ncancel\n${rest}`,
      trace: `${closed}\nGet config/a\n${rest}`,
    };

    expect(classifyRun(scenario)).toMatchObject({ verdict: 'survived', next: undefined });
  });

  describe('when the test ends soon after the watch was closed', () => {
    const trace = `${closed}\n@1000 cleanup`;
    const reopened = { trace: `${closed}\n@3000 ${watch} (from 2)\n${event}\ncleanup` };
    const stillClosed = `${closed}\n@6600 cleanup`;

    it.each([
      ['undecided dead-watch', undefined],
      ['to-review dead-watch', wrongValue],
    ])(
      'returns the verdict "%s", and requests a rerun in which the test is paused',
      (verdict, failure) => {
        expect(classifyRun({ baseline, trace, failure })).toMatchObject({
          verdict,
          next: { purpose: 'repetition', hold: { request: undefined } },
        });
      },
    );

    it('pauses the test in the rerun only until the client reopens the watch', () => {
      const { next } = classifyRun({ baseline, trace });
      const hold = next?.purpose === 'repetition' ? next.hold : undefined;

      expect(hold?.until(recordRun({ trace: closed }).seen)).toBe(false);
      expect(hold?.until(recordRun(reopened).seen)).toBe(true);
    });

    it('pauses the test by delaying the next request that the test sends', () => {
      const rest = 'Put jobs/a\n@1000 exit';
      const scenario = {
        baseline: `${watch}\nPut config/a\n${event}\n${rest}`,
        trace: `${closed}\n${rest}`,
      };

      expect(classifyRun(scenario).next).toMatchObject({
        hold: { request: { name: 'Put jobs/a', count: 1 } },
      });
    });

    it('stays undecided when the test cannot be paused, because it has no later request and no cleanup', () => {
      const scenario = {
        baseline: `${watch}\nPut config/a\n${event}\n@1000 exit`,
        trace: `${closed}\n@1000 exit`,
      };

      expect(classifyRun(scenario)).toMatchObject({
        verdict: 'undecided dead-watch',
        next: undefined,
      });
    });

    it.each([
      ['finding dead-watch', wrongValue],
      ['to-review dead-watch', undefined],
    ])(
      'returns the verdict "%s" when the watch stays closed even in a longer rerun',
      (verdict, failure) => {
        const longerRun = { trace: stillClosed, failure };

        expect(classifyRun({ baseline, trace, failure, longerRun, heldControl })).toMatchObject({
          verdict,
          next: undefined,
        });
      },
    );

    it.each([
      ['expected dead-watch', wrongValue],
      ['survived', undefined],
    ])(
      'returns the verdict "%s" when a longer rerun shows that the client reopens the watch',
      (verdict, failure) => {
        expect(classifyRun({ baseline, trace, failure, longerRun: reopened })).toMatchObject({
          verdict,
          next: undefined,
        });
      },
    );
  });

  it('reports no bug when the client needed only one event from the watch and the test passes', () => {
    const scripts = {
      baseline: `${watch}\nPut config/a\n${event}\ncancel\n@10000 exit`,
      trace: `${closed}\nGet config/a\n@10000 exit`,
    };

    expect(classifyRun(scripts).verdict).toBe('survived');
  });

  it('reports no bug when the client reads the one change that it waits for, just before the cleanup', () => {
    const scripts = {
      baseline: `${watch}\nPut config/a\n${event}\ncleanup\ncancel`,
      trace: `${closed}\nGet config/a\ncleanup`,
    };

    expect(classifyRun(scripts).verdict).toBe('survived');
  });

  it('reports a bug when the application times out waiting for an event', () => {
    const failure = { ...injectedError, message: 'TimeoutError: no update within 10 s' };

    expect(classifyRun({ baseline, trace: `${closed}\n@10000 exit`, failure }).verdict).toBe(
      'finding dead-watch',
    );
  });

  describe('when a test that ends right after the event fails a second after the watch was closed', () => {
    const failure = { ...wrongValue, isHoldable: true };
    const delivered = `${watch}\nPut config/a\n${event}`;
    const scenario = {
      baseline: `${delivered}\ncleanup`,
      trace: `${closed}\n@1000 fail\ncleanup`,
      failure,
      heldControl,
    };
    const longerRun = { trace: `${closed}\n@1000 fail\n@6600 cleanup`, failure };

    it('reports a bug if the watch stays closed while the test is held', () => {
      expect(classifyRun({ ...scenario, longerRun }).verdict).toBe('finding dead-watch');
    });

    it('requests a held run without the fault before it reports a bug', () => {
      expect(
        classifyRun({ baseline: scenario.baseline, trace: scenario.trace, failure, longerRun }),
      ).toMatchObject({
        verdict: 'to-review dead-watch',
        next: { purpose: 'control', hold: { trigger: { name: event, count: 1 } } },
      });
    });

    it.each([
      ['just before the hold', 500],
      ['at a deadline during the hold', 3000],
    ])('asks for a review if the test stops the watch %s', (_, ms) => {
      const heldControl = `${delivered}\n@${ms} cancel\n@6600 cleanup`;

      expect(classifyRun({ ...scenario, longerRun, heldControl })).toMatchObject({
        verdict: 'to-review dead-watch',
        next: undefined,
      });
    });

    it('asks for a review if the hold has blocked a callback of the application', () => {
      const blocked = { ...longerRun, failure: { ...failure, isHoldable: false } };

      expect(classifyRun({ ...scenario, longerRun: blocked }).verdict).toBe('to-review dead-watch');
    });

    it('reports no bug if the watch is reopened while the test is held', () => {
      const trace = `${closed}\n@1000 fail\n@3000 ${watch} (from 2)\ncleanup`;

      expect(classifyRun({ ...scenario, longerRun: { trace, failure } }).verdict).toBe(
        'expected dead-watch',
      );
    });

    it('asks for a review if the test may have stopped the watch before it failed', () => {
      const baseline = `${delivered}\ncancel\ncleanup`;

      expect(classifyRun({ ...scenario, baseline, longerRun }).verdict).toBe(
        'to-review dead-watch',
      );
    });

    it('reports no bug if the baseline run closes the watch there too, and goes on without it', () => {
      const baseline = `${delivered}\ncancel\nGet config/a\ncleanup`;

      expect(classifyRun({ ...scenario, baseline, longerRun }).verdict).toBe(
        'expected slow-recovery',
      );
    });

    it('asks for a review if the test cannot be held', () => {
      expect(
        classifyRun({ ...scenario, failure: { ...failure, isHoldable: false } }),
      ).toMatchObject({
        verdict: 'to-review dead-watch',
        next: undefined,
      });
    });
  });
});

describe('the dead-watch rule alone', () => {
  const delivered = `${watch}\nPut config/a\n${event}`;
  const closedEarly = `${delivered}\ncancel\n@5000 cleanup`;
  const afterClose = (steps = ''): string => `${closed}\n${steps}\n@10000 exit`;

  it.each([
    ['goes on without the watch', '@5000 cleanup', afterClose(), 'to-review'],
    ['reads the key instead', 'cleanup', afterClose('Get config/a'), 'to-review'],
    ['ends too soon for a hold', 'cleanup', closed, 'undecided'],
  ])(
    'excuses a test that %s only if it normally cancels within 500 ms of the event',
    (_, end, trace, category) => {
      const cancelAfter = (ms: number): string =>
        categorize(deadWatch, {
          baseline: `${watch}\nPut config/a\n@100 ${event}\n@${100 + ms} cancel\n${end}`,
          trace,
        });

      expect([499, 500].map(cancelAfter)).toEqual(['no match', category]);
    },
  );

  it.each<Case>([
    ['no match', 'one baseline run closes the watch early', { otherBaselines: [closedEarly] }],
    [
      'to-review',
      'one baseline run has no such watch',
      { otherBaselines: ['Put config/a\n@5000 cleanup'] },
    ],
    [
      'no match',
      'the watch is normally closed after another event',
      { baseline: closedEarly.replaceAll('config/a', 'config/b') },
    ],
    [
      'finding',
      'the test fails without a short-lived watch',
      { baseline: closedEarly, failure: wrongValue },
    ],
    [
      'no match',
      'the client reads the key later on',
      { trace: afterClose('Put jobs/a\nGet config/a') },
    ],
    ['to-review', 'the client reads another key', { trace: afterClose('Get jobs/a') }],
    ['to-review', 'the client only writes a watched key', { trace: afterClose('Put config/b') }],
    [
      'to-review',
      'the test reads the key in every run',
      { baseline: `${delivered}\nGet config/a\ncleanup`, trace: afterClose('Get config/a') },
    ],
    ['undecided', 'a short test can be held', { trace: closed }],
    [
      'to-review',
      'the test outlasts its watch by 500 ms',
      { baseline: `${delivered}\n@400 cancel\n@900 cleanup` },
    ],
    [
      'no match',
      'the test outlasts its watch by 501 ms',
      { baseline: `${delivered}\n@400 cancel\n@901 cleanup` },
    ],
    [
      'to-review',
      'only the cleanup follows the watch',
      { baseline: `${delivered}\ncancel\n@100 cleanup\n@100 Get jobs/a` },
    ],
    [
      'to-review',
      'the watch lasts until the last request',
      { baseline: `${delivered}\n@20 Get jobs/a\n@20 cancel\ncleanup` },
    ],
  ])('returns "%s" when %s', (category, _, changes) => {
    expect(
      categorize(deadWatch, { baseline: `${delivered}\ncleanup`, trace: afterClose(), ...changes }),
    ).toBe(category);
  });

  it('judges a watch that the server closes after a late start, which has no faulted request', () => {
    const { seen } = recordRun({ trace: closed });
    Object.assign(seen.at(-1)!, { failure: undefined });
    const failure = { name: '', count: 1, kind: 'late-start' } as const;

    expect(
      categorize(deadWatch, { baseline, trace: afterClose(), overrides: { seen, failure } }),
    ).toBe('to-review');
  });

  it.each([
    [watch, 'no match'],
    ['Watch other', 'to-review'],
  ])('judges a rerun that reopens only `%s` of two watches', (reopened, category) => {
    const trace = `Watch other\n${closed}`;
    const longerRun = { trace: `${trace}\n${reopened}\n@6600 cleanup` };

    expect(categorize(deadWatch, { baseline, trace, longerRun, heldControl })).toBe(category);
  });

  it.each([
    [6_500, 'watch-ended', 1_000],
    [8_500, 'unavailable', 1_000],
    [undefined, 'watch-ended', 999],
  ])(
    'holds a cleanup at 1000 ms for %s ms after %s, if the watch normally ends at %i ms',
    (holdMs, kind, ms) => {
      const baseline = `${delivered}\n@${ms} cancel\n@1000 cleanup`;

      expect(getHoldMs(deadWatch, { baseline, trace: `${delivered} !${kind}` })).toBe(holdMs);
    },
  );

  it.each([
    ['undecided', 5_499],
    ['to-review', 5_500],
  ])('returns "%s" if a held run without the fault keeps its watch for %i ms', (category, ms) => {
    const heldControl = `${delivered}\n@${15 + ms} cancel\n@6600 cleanup`;
    const longerRun = { trace: afterClose() };

    expect(categorize(deadWatch, { baseline, trace: closed, longerRun, heldControl })).toBe(
      category,
    );
  });
});

describe('a dead watch that has missed no change', () => {
  const start = `${watch}\nPut jobs/a`;
  const outage = `${start} !unavailable\n@2100 Put jobs/a`;

  it.each<Case>([
    ['to-review', 'it normally lasts until the cleanup', {}],
    [
      'no match',
      'it normally ends before the cleanup',
      { baseline: `${start}\n@999 cancel\n@1000 cleanup` },
    ],
    ['undecided', 'the test fails soon, and can be held', { trace: outage }],
    ['no match', 'the test fails soon, and cannot be held', { baseline: start, trace: outage }],
  ])('returns "%s" when %s', (category, _, changes) => {
    expect(
      categorize(idleDeadWatch, {
        baseline: `${start}\n@1000 cancel\n@1000 cleanup`,
        trace: `${outage}\n@10000 exit`,
        failure: wrongValue,
        ...changes,
      }),
    ).toBe(category);
  });
});
