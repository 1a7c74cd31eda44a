import { describe, expect, it } from 'vitest';
import { recordRun } from '../scripted-run.js';
import { injectedError, classifyRun, killed, timeout, wrongValue } from './scenario.js';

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
