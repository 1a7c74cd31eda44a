import { describe, expect, it } from 'vitest';
import { missedEvents } from '../../../src/etcd/rules/missed-events.js';
import { recordRun } from '../scripted-run.js';
import { categorize, classifyRun, getHoldMs, injectedError, wrongValue } from './scenario.js';
import type { Case } from './scenario.js';

const watch = 'Watch all below config/';
const event = `${watch}: put config/a`;
const baseline = `${watch}\nPut config/a\n${event}`;
const closed = `${baseline} !watch-ended`;

describe('the missed-events rule, which detects changes that a reopened watch has skipped', () => {
  const trace = `${closed}\n${watch}\n@3000 exit`;

  it('reports a bug when the client reopens the watch at the current revision', () => {
    expect(classifyRun({ baseline, trace, failure: wrongValue })).toEqual({
      verdict: 'finding missed-events',
      proof: [`${event} (never delivered)`, `${watch} (reopened after that change)`],
      next: undefined,
    });
  });

  it('still reports the bug when the application logged the error', () => {
    const output = [`watch failed, reconnecting: ${injectedError.message}`];

    expect(classifyRun({ baseline, trace, failure: wrongValue, output }).verdict).toBe(
      'finding missed-events',
    );
  });

  it('asks for a manual review when the test passes', () => {
    expect(classifyRun({ baseline, trace }).verdict).toBe('to-review missed-events');
  });

  it('stays undecided when the test ends before the application has time to reread the keys', () => {
    expect(classifyRun({ baseline, trace: `${closed}\n${watch}` }).verdict).toBe(
      'undecided missed-events',
    );
  });

  describe('when the test fails just after the watch was reopened', () => {
    const reopened = `${closed}\n${watch}`;
    const scenario = {
      baseline: `${baseline}\n@200 cleanup`,
      trace: `${reopened}\n@200 cleanup`,
      failure: wrongValue,
    };

    it('requests a longer run, in which the application has time to reread the keys', () => {
      expect(classifyRun(scenario).next).toMatchObject({ purpose: 'repetition', hold: {} });
    });

    it('reports a bug if the application does not reread the keys in the longer run', () => {
      const longerRun = { trace: `${reopened}\n@7000 cleanup`, failure: wrongValue };

      expect(classifyRun({ ...scenario, longerRun }).verdict).toBe('finding missed-events');
    });

    it('reports no bug if the application rereads the keys in the longer run', () => {
      const longerRun = { trace: `${reopened}\n@400 Get all below config/\n@500 cleanup` };

      expect(classifyRun({ ...scenario, longerRun }).verdict).toBe('expected missed-events');
    });
  });

  it.each([
    ['resumes one revision too late', `${watch} (from 3)`],
    ['reads only other keys', `Get all below jobs/\n${watch}`],
  ])('reports a bug when the client %s', (_, recovery) => {
    const scenario = { baseline, trace: `${closed}\n${recovery}\n@3000 exit`, failure: wrongValue };

    expect(classifyRun(scenario).verdict).toBe('finding missed-events');
  });

  it('reports a bug when a change is lost in the gap between rereading the keys and reopening the watch', () => {
    const scenario = {
      baseline: `${baseline}\nB: Put config/b\n${watch}: put config/b`,
      trace: `${closed}\nGet all below config/\nB: Put config/b\n${watch}\n@3000 exit`,
      failure: wrongValue,
    };

    expect(classifyRun(scenario)).toMatchObject({
      verdict: 'finding missed-events',
      proof: ['Put config/b (never delivered)', expect.anything()],
    });
  });

  it.each([
    ['resumes by revision', `${watch} (from 2)\n${event}`],
    ['reads the keys, and watches from there', `Get all below config/\n${watch} (from 3)`],
    ['watches, and then reads the keys', `${watch}\nGet all below config/`],
  ])('reports no bug when the client %s', (_, recovery) => {
    expect(classifyRun({ baseline, trace: `${closed}\n${recovery}\n@3000 exit` }).verdict).toBe(
      'survived',
    );
  });

  describe('with the etcd v2 API', () => {
    const poll = 'Watch /v2/keys/config';
    const change = `${poll}\nPUT /v2/keys/config/a\n${poll}: set config/a`;

    it.each([
      ['finding missed-events', poll, wrongValue],
      ['survived', `${poll} (from 2)\n${poll}: set config/a\n${poll} (from 3)`, undefined],
      ['survived', `GET /v2/keys/config -> found\n${poll} (from 3)`, undefined],
    ])(
      'returns the verdict "%s" when the client recovers with the requests %j',
      (verdict, recovery, failure) => {
        const scenario = {
          baseline: `${change}\n${poll} (from 3)`,
          trace: `${change} !watch-ended\n${recovery}\n@3000 exit`,
          failure,
        };

        expect(classifyRun(scenario).verdict).toBe(verdict);
      },
    );
  });

  it('still reports the bug when the missed key is reread only by another client', () => {
    const scripts = {
      baseline: `${baseline}\nB: Get config/a`,
      trace: `${closed}\n${watch}\nB: Get config/a\n@600 fail`,
    };

    expect(classifyRun({ ...scripts, failure: wrongValue }).verdict).toBe('finding missed-events');
  });

  it.each([
    ['to-review dead-watch', 'a new call of the test', '2'],
    ['finding missed-events', 'the same call', '1'],
  ])('returns "%s" when the second watch comes from %s', (verdict, _, thread) => {
    const scenario = {
      baseline: `${baseline}\ncancel\n${baseline}\ncancel\ncleanup`,
      trace: `${closed}\n@1000 ${baseline}\n@2000 fail\ncleanup`,
      callers: {
        [`${watch}#1`]: { entry: { name: 'Listen', thread: '1' } },
        [`${watch}#2`]: { entry: { name: 'Listen', thread } },
      },
    };

    expect(classifyRun({ ...scenario, failure: wrongValue }).verdict).toBe(verdict);
  });

  it("does not mistake another client's usual watch for the reopened one", () => {
    const scenario = {
      baseline: `${baseline}\nB: ${watch}`,
      trace: `${closed}\nB: ${watch}\n@10000 exit`,
    };

    expect(classifyRun({ ...scenario, failure: wrongValue }).verdict).toBe('finding dead-watch');
  });

  it('asks for a review when the test may have discarded the error of the first watch', () => {
    const callers = { [`${watch}#1`]: { errorPath: 'discarded' } } as const;

    expect(classifyRun({ baseline, trace, failure: wrongValue, callers }).verdict).toBe(
      'to-review missed-events',
    );
  });
});

describe('the missed-events rule alone', () => {
  const reopened = `${closed}\n@100 ${watch}`;
  const scenario = { baseline: `${baseline}\nGet config/a\ncleanup`, trace: reopened };
  const read = 'Get all below config/';

  it.each<Case>([
    [
      'undecided',
      'the test ends 499 ms after the new watch',
      { trace: `${reopened}\n@599 cleanup` },
    ],
    [
      'to-review',
      'the test ends 500 ms after the new watch',
      { trace: `${reopened}\n@600 cleanup` },
    ],
    [
      'undecided',
      'the read of the keys fails',
      { trace: `${reopened}\n${read} -> refused: no leader` },
    ],
    ['no match', 'a passed test reads the key as usual', { trace: `${reopened}\nGet config/a` }],
  ])('returns "%s" when %s', (category, _, changes) => {
    expect(categorize(missedEvents, { ...scenario, ...changes })).toBe(category);
  });

  it.each([
    ['to-review', 'passes with the same gap', { trace: reopened }],
    ['finding', 'fails with the same gap', { trace: reopened, failure: wrongValue }],
    ['finding', 'passes without a gap', { trace: `${reopened}\n${read}` }],
  ])('returns "%s" for a failed test whose rerun %s', (category, _, rerun) => {
    const failed = { trace: `${reopened}\n@3000 cleanup`, failure: wrongValue };

    expect(categorize(missedEvents, { ...scenario, ...failed, reruns: [rerun] })).toBe(category);
  });

  it.each([
    ['to-review', 101],
    ['finding', 100],
  ])(
    'returns "%s" if the test fails at 100 ms and the watch reopens at %i ms',
    (category, atMs) => {
      const trace = `${closed}\n@100 fail\n@${atMs} ${watch}\n@200 cleanup`;
      const longerRun = { trace: `${reopened}\n@7000 cleanup` };

      expect(categorize(missedEvents, { ...scenario, trace, failure: wrongValue, longerRun })).toBe(
        category,
      );
    },
  );

  it('takes a read whose response has no revision as current', () => {
    const { seen } = recordRun({ trace: `${reopened}\n${read}` });
    Object.assign(seen.at(-1)!, { revision: undefined });

    expect(categorize(missedEvents, { ...scenario, overrides: { seen } })).toBe('no match');
  });

  it('holds only a failed test, for 6.5 s after the new watch', () => {
    expect(getHoldMs(missedEvents, scenario)).toBeUndefined();
    expect(getHoldMs(missedEvents, { ...scenario, failure: wrongValue })).toBe(85 + 6_500);
  });

  it.each([
    ['expected', 'reads the keys along with the new watch', `${reopened}\n@100 ${read}`],
    ['expected', 'reads the keys of one of two watches', `Watch other\n${reopened}\n${read}`],
    ['finding', 'reads before the new watch', `${closed}\n${read}\n${watch}`],
    ['finding', 'reads other keys', `${reopened}\nGet jobs/a`],
    ['finding', 'only makes its usual read', `${reopened}\nGet config/a`],
    ['finding', 'fails to read the keys', `${reopened}\n${read} -> refused: no leader`],
  ])('returns "%s" when a held rerun %s', (category, _, steps) => {
    const longerRun = { trace: `${steps}\n@7000 cleanup` };

    expect(categorize(missedEvents, { ...scenario, failure: wrongValue, longerRun })).toBe(
      category,
    );
  });
});
