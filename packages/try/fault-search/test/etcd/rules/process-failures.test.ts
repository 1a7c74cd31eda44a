import { describe, expect, it } from 'vitest';
import { crashed, hung } from '../../../src/etcd/rules/process-failures.js';
import { recordRun } from '../scripted-run.js';
import {
  categorize,
  checkRule,
  classifyRun,
  failedCommand,
  injectedError,
  killed,
  timeout,
} from './scenario.js';
import type { Case } from './scenario.js';

const scripts = { baseline: 'Get jobs/a', trace: 'Get jobs/a !answer-lost' };
const nilPanic = 'panic: runtime error: invalid memory address or nil pointer dereference';

describe('the rule that detects a crash of the application', () => {
  const crash = { kind: 'crash', origin: 'application', message: nilPanic } as const;

  it('reports a bug when the application panics, even if it logged the injected error', () => {
    expect(
      classifyRun({ ...scripts, failure: crash, output: [injectedError.message] }).verdict,
    ).toBe('finding crashed');
  });

  it('asks for a manual review of a nil dereference when the test may have ignored the error', () => {
    expect(classifyRun({ ...scripts, failure: { ...crash, mayIgnoreErrors: true } }).verdict).toBe(
      'to-review crashed',
    );
  });

  it.each([
    "TypeError: Cannot read properties of undefined (reading 'kvs')",
    "UnboundLocalError: cannot access local variable 'response'\nConnectionResetError: connection reset",
  ])('reports a bug when an error handler throws the programming error %j', (message) => {
    expect(classifyRun({ ...scripts, failure: { ...injectedError, message } }).verdict).toBe(
      'finding crashed',
    );
  });

  it.each([
    { ...crash, message: `panic: ${injectedError.message}` },
    { ...injectedError, message: 'TypeError: fetch failed' },
  ])('reports no bug when the injected error surfaces as $message', (failure) => {
    expect(classifyRun({ ...scripts, failure }).verdict).toBe('propagated injected-error');
  });

  it('does not report a crash when the test code itself panics after ignoring the error', () => {
    const failure = { ...crash, origin: 'test', mayIgnoreErrors: true } as const;

    expect(classifyRun({ ...scripts, failure }).verdict).toBe('to-review swallowed-error');
  });

  it.each([
    ['finding crashed', 'store.go'],
    ['to-review swallowed-error', 'store_test.go'],
  ])(
    'returns the verdict "%s" when a command without a known test runner panics in %s',
    (verdict, file) => {
      const output = [nilPanic, 'goroutine 7 [running]:', 'shop.load()', `\t/shop/${file}:3 +0x1d`];

      expect(classifyRun({ ...scripts, output, overrides: failedCommand }).verdict).toBe(verdict);
    },
  );
});

describe('the rule that detects a hanging application', () => {
  it('reports a bug when the application hangs without printing an error', () => {
    expect(classifyRun({ ...scripts, overrides: killed }).verdict).toBe('finding hung');
  });

  it('still reports the bug when the etcd client library logged the error', () => {
    const output = [`{"logger":"etcd-client","error":"${injectedError.message}"}`];

    expect(classifyRun({ ...scripts, output, overrides: killed }).verdict).toBe('finding hung');
  });

  it('reports a bug when the application hangs after a successful retry, even if it logged the error', () => {
    const trace = `${scripts.trace}\nGet jobs/a`;
    const output = [injectedError.message];

    expect(classifyRun({ ...scripts, trace, output, overrides: killed }).verdict).toBe(
      'finding hung',
    );
  });

  it.each([
    ['a test', killed],
    ['a command without a runner', { ...killed, ...failedCommand }],
  ])(
    'asks for a manual review when %s may be waiting for a thread that the error killed',
    (_, overrides) => {
      const output = ['Exception in thread Thread-1: connection reset'];

      expect(classifyRun({ ...scripts, output, overrides }).verdict).toBe('to-review hung');
    },
  );

  it.each([
    ['to-review', 'polls a key that is never written', 'Get last', 'Put first !refused\nGet last'],
    ['to-review', 'watches the key of the failed write', 'Watch first', 'Put first !refused'],
    ['finding', 'has stopped polling', 'Get last', 'Put first !refused'],
    ['finding', 'watches another key', 'Watch other', 'Put first !refused'],
    ['finding', 'watches a key that was written', 'Watch first', 'Put first !answer-lost'],
    ['finding', 'waits after a successful retry', 'Watch last', 'Put first !refused\nPut first'],
  ])('returns "%s" when a hanging client %s', (category, _, wait, rest) => {
    const [baseline, trace] = [`${wait}\nPut first\nPut last`, `${wait}\n${rest}`];

    expect(classifyRun({ baseline, trace, overrides: killed }).verdict).toBe(`${category} hung`);
  });

  it('asks for a manual review when a Go test logs the returned error and then keeps waiting', () => {
    const output = [`    server_test.go:12: cannot start: ${injectedError.message}`];

    expect(classifyRun({ ...scripts, output, overrides: killed }).verdict).toBe('to-review hung');
  });

  it('reports no bug when the test first fails with the injected error and the process then hangs', () => {
    expect(
      classifyRun({ ...scripts, failure: injectedError, overrides: { isHung: true } }).verdict,
    ).toBe('propagated injected-error');
  });
});

describe('the rule for a test that exceeds its own timeout', () => {
  it('asks for a manual review, because the timeout may be too short for a retry', () => {
    const trace = `${scripts.trace}\n@1900 Get jobs/a\n@2000 fail`;

    expect(classifyRun({ ...scripts, trace, failure: timeout }).verdict).toBe(
      'to-review timed-out',
    );
  });
});

describe('a test that hangs after a lease has expired', () => {
  const baseline = 'LeaseGrant\nPut cache/a (lease 1)';

  it('needs a manual review, because the test may be waiting for the expired key', () => {
    const scripts = {
      baseline: `${baseline}\nGet cache/a`,
      trace: `${baseline}\nGet cache/a !lease-expired\n@10000 exit`,
    };

    expect(classifyRun({ ...scripts, overrides: killed }).verdict).toBe('to-review hung');
  });

  it('is reported as a bug when the application keeps retrying with the expired lease', () => {
    const trace = `${baseline} !lease-expired\nPut cache/a (lease 1)\nPut cache/a (lease 1)\n@10000 exit`;

    expect(classifyRun({ baseline, trace, overrides: killed }).verdict).toBe('finding hung');
  });
});

describe('the crashed rule alone', () => {
  const output = [nilPanic, 'goroutine 7 [running]:', 'shop.load()', '\t/shop/store.go:3 +0x1d'];
  const crash = { kind: 'crash', message: 'panic: closed channel' } as const;

  it.each<Case>([
    ['no match', 'a passed test has printed a panic', { output }],
    ['no match', 'a hung test has printed a panic', { output, overrides: killed }],
    [
      'finding',
      'an ignored error cannot explain the panic',
      { failure: { ...crash, mayIgnoreErrors: true } },
    ],
  ])('returns "%s" when %s', (category, _, changes) => {
    expect(categorize(crashed, { ...scripts, ...changes })).toBe(category);
  });

  it.each([crash.message, ''])('groups crashes by their message (%j)', (message) => {
    expect(checkRule(crashed, { ...scripts, failure: { ...crash, message } })?.cause).toBe(message);
  });
});

describe('the hung rule alone', () => {
  it('takes an awaited write as missing if its request has changed nothing', () => {
    const trace = 'Watch b\nPut a !refused\nDelete b';
    const { seen } = recordRun({ trace });
    Object.assign(seen.at(-1)!, { wrote: [] });
    const baseline = 'direct: Put b\nWatch b\nPut a\nDelete b';

    expect(categorize(hung, { baseline, trace, overrides: { ...killed, seen } })).toBe('to-review');
  });

  it.each<Case>([
    [
      'no match',
      'the test has failed before it hung',
      { failure: timeout, overrides: { isHung: true } },
    ],
    [
      'to-review',
      'an expired lease is used only once',
      { trace: 'Get b !lease-expired\nPut a (lease 1)\nGet b' },
    ],
    [
      'finding',
      'the poll for the missing key fails',
      { trace: 'Put a !refused\nGet b -> refused: no leader' },
    ],
    [
      'finding',
      'the watch has ended by the fault',
      { trace: 'Watch b\n@20 cancel\n@20 Put a !refused' },
    ],
    ['to-review', 'only another key was written', { trace: 'Watch b\nPut a !answer-lost' }],
    [
      'to-review',
      'only the first of two awaited writes was made',
      { baseline: 'Watch b\nPut b\nPut b', trace: 'Watch b\nPut b\nPut b !refused' },
    ],
    [
      'finding',
      'a client only writes the missing key',
      { baseline: 'Put a\nDelete a', trace: 'Put a !refused\nDelete a' },
    ],
    [
      'finding',
      'the missing write normally precedes the fault',
      { baseline: 'Watch b\nPut b\nPut a\nGet c', trace: 'Watch b\nPut a !refused' },
    ],
    ['finding', 'the failed request is normally not sent', { trace: 'Watch b\nPut c !refused' }],
  ])('returns "%s" when %s', (category, _, changes) => {
    expect(
      categorize(hung, {
        baseline: 'Watch b\nGet b\nPut a\nPut b\nGet c',
        trace: 'Put a !refused',
        overrides: killed,
        ...changes,
      }),
    ).toBe(category);
  });
});
