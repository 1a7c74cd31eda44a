import { describe, expect, it } from 'vitest';
import { injectedError, judge, wrongValue } from './scenario.js';

const watch = 'Watch all below config/';
const event = `${watch}: put config/a`;
const baseline = `${watch}\nPut config/a\n${event}`;
const closed = `${baseline} !watch-ended`;

describe('missed-events', () => {
  const trace = `${closed}\n${watch}\n@3000 exit`;

  it('flags a watch that was reopened at the current revision', () => {
    expect(judge({ baseline, trace, failure: wrongValue })).toEqual({
      verdict: 'finding missed-events',
      proof: [`${event} (never delivered)`, `${watch} (reopened after that change)`],
      next: undefined,
    });
  });

  it('flags it although the application logged the error', () => {
    const output = [`watch failed, reconnecting: ${injectedError.message}`];

    expect(judge({ baseline, trace, failure: wrongValue, output }).verdict).toBe(
      'finding missed-events',
    );
  });

  it('is to review if the test passed', () => {
    expect(judge({ baseline, trace }).verdict).toBe('to-review missed-events');
  });

  it('is undecided if the test ended before the application could read the keys', () => {
    expect(judge({ baseline, trace: `${closed}\n${watch}` }).verdict).toBe(
      'undecided missed-events',
    );
  });

  it.each([
    ['resumes one revision too late', `${watch} (from 3)`],
    ['reads only other keys', `Get all below jobs/\n${watch}`],
  ])('flags a client that %s', (_, recovery) => {
    const scenario = { baseline, trace: `${closed}\n${recovery}\n@3000 exit`, failure: wrongValue };

    expect(judge(scenario).verdict).toBe('finding missed-events');
  });

  it('flags a write between the read and the new watch', () => {
    const scenario = {
      baseline: `${baseline}\nB: Put config/b\n${watch}: put config/b`,
      trace: `${closed}\nGet all below config/\nB: Put config/b\n${watch}\n@3000 exit`,
      failure: wrongValue,
    };

    expect(judge(scenario)).toMatchObject({
      verdict: 'finding missed-events',
      proof: ['Put config/b (never delivered)', expect.anything()],
    });
  });

  it.each([
    ['resumes by revision', `${watch} (from 2)\n${event}`],
    ['reads the keys, and watches from there', `Get all below config/\n${watch} (from 3)`],
    ['watches, and then reads the keys', `${watch}\nGet all below config/`],
  ])('accepts a client that %s', (_, recovery) => {
    expect(judge({ baseline, trace: `${closed}\n${recovery}\n@3000 exit` }).verdict).toBe(
      'survived',
    );
  });

  describe('with the v2 API', () => {
    const poll = 'Watch /v2/keys/config';
    const change = `${poll}\nPUT /v2/keys/config/a\n${poll}: set config/a`;

    it.each([
      ['finding missed-events', poll, wrongValue],
      ['survived', `${poll} (from 2)\n${poll}: set config/a\n${poll} (from 3)`, undefined],
      ['survived', `GET /v2/keys/config -> found\n${poll} (from 3)`, undefined],
    ])('is %s after %j', (verdict, recovery, failure) => {
      const scenario = {
        baseline: `${change}\n${poll} (from 3)`,
        trace: `${change} !watch-ended\n${recovery}\n@3000 exit`,
        failure,
      };

      expect(judge(scenario).verdict).toBe(verdict);
    });
  });

  it("does not take the test's own read for a recovery", () => {
    const scripts = {
      baseline: `${baseline}\nB: Get config/a`,
      trace: `${closed}\n${watch}\nB: Get config/a\n@600 fail`,
    };

    expect(judge({ ...scripts, failure: wrongValue }).verdict).toBe('finding missed-events');
  });
});
