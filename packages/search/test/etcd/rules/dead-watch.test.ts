import { describe, expect, it } from 'vitest';
import { recordRun } from '../scripted-run.js';
import { injectedError, judge, killed, timeout, wrongValue } from './scenario.js';

const watch = 'Watch all below config/';
const event = `${watch}: put config/a`;
const baseline = `${watch}\nPut config/a\n${event}\n@1000 cleanup\ncancel`;
const closed = `${watch}\nPut config/a\n${event} !watch-ended`;

describe('dead-watch', () => {
  describe('in a test that waits for a long time', () => {
    const trace = `${closed}\n@10000 exit`;

    it('flags a watch that was never reopened', () => {
      expect(judge({ baseline, trace, failure: wrongValue })).toEqual({
        verdict: 'finding dead-watch',
        proof: [`${watch} (closed, and never reopened)`, `${event} (never delivered)`],
        next: undefined,
      });
    });

    it.each([
      ['timed out', { failure: timeout }],
      ['hung', { overrides: killed }],
      ['only logged the error', { failure: wrongValue, output: [injectedError.message] }],
    ])('flags it if the test %s', (_, result) => {
      expect(judge({ baseline, trace, ...result }).verdict).toBe('finding dead-watch');
    });

    it('is to review if the test passed', () => {
      expect(judge({ baseline, trace }).verdict).toBe('to-review dead-watch');
    });

    it("accepts a watch that reports the fault's error to the test", () => {
      expect(judge({ baseline, trace, failure: injectedError }).verdict).toBe(
        'passed-up injected-error',
      );
    });

    it('flags a client that keeps asking for a compacted revision', () => {
      const compacted = `${watch}\nPut config/a\n${event} !watch-compacted
        ${watch} (from 2) -> refused: its first revision is compacted
        @10000 exit`;

      expect(judge({ baseline, trace: compacted, failure: wrongValue }).verdict).toBe(
        'finding dead-watch',
      );
    });

    it('finds a missed write to the direct endpoint in the store', () => {
      const scenario = {
        baseline: `${watch}\nGet jobs/a\ndirect: Put config/a\n${event}`,
        trace: `${watch}\nGet jobs/a !unavailable\n@2100 Get jobs/a\ndirect: Put config/a\n@10000 exit`,
        failure: wrongValue,
      };

      expect(judge(scenario).verdict).toBe('finding dead-watch');
    });

    it('flags a v2 client that stops polling', () => {
      const poll =
        'Watch /v2/keys/config\nPUT /v2/keys/config/a\nWatch /v2/keys/config: set config/a';
      const scenario = {
        baseline: `${poll}\nWatch /v2/keys/config (from 3)\n@1000 exit`,
        trace: `${poll} !watch-ended\n@10000 exit`,
        failure: wrongValue,
      };

      expect(judge(scenario).verdict).toBe('finding dead-watch');
    });

    it('accepts a closed watch whose keys never changed', () => {
      const scenario = {
        baseline: `${watch}\nPut jobs/a`,
        trace: `${watch}\nPut jobs/a !unavailable\n@2100 Put jobs/a\n@10000 exit`,
      };

      expect(judge(scenario).verdict).toBe('survived');
    });
  });

  it('accepts a watch that also ends after this event in the baseline', () => {
    const rest = 'Put config/b\n@1000 cleanup';
    const scenario = {
      baseline: `${watch}\nPut config/a\n${event}\ncancel\n${rest}`,
      trace: `${closed}\nGet config/a\n${rest}`,
    };

    expect(judge(scenario)).toMatchObject({ verdict: 'survived', next: undefined });
  });

  describe('in a test that ends soon', () => {
    const trace = `${closed}\n@1000 cleanup`;
    const reopened = { trace: `${closed}\n@3000 ${watch} (from 2)\n${event}\ncleanup` };
    const stillClosed = `${closed}\n@6600 cleanup`;

    it.each([
      ['undecided dead-watch', undefined],
      ['to-review dead-watch', wrongValue],
    ])('is %s, and asks for a held run', (verdict, failure) => {
      expect(judge({ baseline, trace, failure })).toMatchObject({
        verdict,
        next: { purpose: 'repetition', hold: { request: undefined } },
      });
    });

    it('holds the run only until the watch is reopened', () => {
      const { next } = judge({ baseline, trace });
      const hold = next?.purpose === 'repetition' ? next.hold : undefined;

      expect(hold?.until(recordRun({ trace: closed }).seen)).toBe(false);
      expect(hold?.until(recordRun(reopened).seen)).toBe(true);
    });

    it("holds the test's next request if there is one", () => {
      const rest = 'Put jobs/a\n@1000 exit';
      const scenario = {
        baseline: `${watch}\nPut config/a\n${event}\n${rest}`,
        trace: `${closed}\n${rest}`,
      };

      expect(judge(scenario).next).toMatchObject({
        hold: { request: { name: 'Put jobs/a', count: 1 } },
      });
    });

    it('stays undecided if nothing can hold the test', () => {
      const scenario = {
        baseline: `${watch}\nPut config/a\n${event}\n@1000 exit`,
        trace: `${closed}\n@1000 exit`,
      };

      expect(judge(scenario)).toMatchObject({ verdict: 'undecided dead-watch', next: undefined });
    });

    it.each([
      ['finding dead-watch', wrongValue],
      ['to-review dead-watch', undefined],
    ])('is %s if the watch stays closed in the held run', (verdict, failure) => {
      const held = { trace: stillClosed, failure };

      expect(judge({ baseline, trace, failure, held })).toMatchObject({ verdict, next: undefined });
    });

    it.each([
      ['expected dead-watch', wrongValue],
      ['survived', undefined],
    ])('is %s if the held run reopens the watch after a backoff', (verdict, failure) => {
      expect(judge({ baseline, trace, failure, held: reopened })).toMatchObject({
        verdict,
        next: undefined,
      });
    });
  });

  it('accepts a watch that only waited for one event, in a test that passes', () => {
    const scripts = {
      baseline: `${watch}\nPut config/a\n${event}\ncancel\n@10000 exit`,
      trace: `${closed}\nGet config/a\n@10000 exit`,
    };

    expect(judge(scripts).verdict).toBe('survived');
  });

  it('flags a dead watch if the application reports that its wait for an event timed out', () => {
    const failure = { ...injectedError, message: 'TimeoutError: no update within 10 s' };

    expect(judge({ baseline, trace: `${closed}\n@10000 exit`, failure }).verdict).toBe(
      'finding dead-watch',
    );
  });
});
