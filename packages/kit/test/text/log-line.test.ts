// Tests of human-readable log formatting.
import { describe, expect, it } from 'vitest';
import { splitLogLine, formatLogLine } from '../../src/text/log-line.js';

const jsonLine = (fields: object): string =>
  JSON.stringify({
    time: '2026-01-01T10:20:30.456Z',
    level: 'info',
    msg: 'lost leader',
    ...fields,
  });

describe('formatting log lines for a terminal', () => {
  it('shows the time of day, the message, and members by name and ID', () => {
    const text = jsonLine({ pkg: 'etcdserver', term: 4, leader: 'a1', leaderName: 'n3' });

    expect(formatLogLine(text)).toBe('10:20:30.456  lost leader  term=4 leader=n3 (a1)');
  });

  it('shows levels other than info, and quotes values that are not simple words', () => {
    const text = jsonLine({
      level: 'warn',
      reason: 'two words',
      urls: ['http://a'],
      hostName: 'b',
    });

    expect(formatLogLine(text)).toBe(
      '10:20:30.456  WARN lost leader  reason="two words" urls=["http://a"] hostName=b',
    );
  });

  it.each(['"2026-01-01T11:20:30.456+0100"', '1767262830.456'])(
    'converts the etcd timestamp %s to UTC and drops the caller',
    (ts) => {
      const text = `{"level":"info","ts":${ts},"caller":"raft/raft.go:1","msg":"lost leader"}`;

      expect(formatLogLine(text)).toBe('10:20:30.456  lost leader');
    },
  );

  it('splits a line into parts that a web page can style', () => {
    const text = jsonLine({ level: 'error', term: 4, reason: 'a\nb' });

    expect(splitLogLine(text)).toEqual({
      clock: '10:20:30.456',
      level: 'error',
      message: 'lost leader',
      facts: 'term=4 reason="a\\nb"',
    });
    expect(splitLogLine('plain text')).toBeUndefined();
  });

  it('escapes control characters, which a terminal would act on', () => {
    const text = jsonLine({ msg: 'a\u001b[2J', key: '\u001b[2J\u009b' });

    expect(formatLogLine(text)).not.toMatch(/[\u0000-\u001f\u007f-\u009f]/);
  });

  it.each(['plain text', '{"time":"cut', '{"time":"2026","other":1}', ''])(
    'leaves a line from another program unchanged: %j',
    (text) => expect(formatLogLine(text)).toBe(text),
  );
});

it('prints a stack trace on indented lines, with control characters escaped', () => {
  const stack = 'Error: \u001b[2J\n    at put (kv-calls.ts:58:13)';
  const record = { time: '2026-01-01T15:01:39.725Z', level: 'error', msg: 'a call failed', stack };

  expect(formatLogLine(JSON.stringify(record)).split('\n')).toEqual([
    '15:01:39.725  ERROR a call failed',
    '    Error: \\u001b[2J',
    '        at put (kv-calls.ts:58:13)',
  ]);
});
