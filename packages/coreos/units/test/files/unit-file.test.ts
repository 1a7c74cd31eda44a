import { describe, expect, it } from 'vitest';
import { Unit, parseBoolean, parseTimeSpan, parseUnitFile } from '../../src/files/unit-file.js';

function formatAssignments(text: string): string[] {
  return parseUnitFile(text, 'a.service').map(
    ({ section, key, value, line }) => `${line} [${section}] ${key}=${value}`,
  );
}

describe('parseUnitFile', () => {
  it.each([
    ['[A]\nx=1\n\n# c\n; c\n  # c\ny = 2 ', ['2 [A] x=1', '7 [A] y=2']],
    ['[A]\r\nx=1\r\n', ['2 [A] x=1']],
    ['\ufeff[A]\nx=1', ['2 [A] x=1']],
    ['[A]\nx=1\n[B]\nx=2\n[A]\nx=3', ['2 [A] x=1', '4 [B] x=2', '6 [A] x=3']],
    ['[A]\nx=a \\\n  b\\\n\tc', ['2 [A] x=a  b c']],
    ['[A]\nx=a\\\n# between\n; too\nb\ny=1', ['2 [A] x=a b', '6 [A] y=1']],
    ['[A]\n# comment \\\nx=1', ['3 [A] x=1']],
    ['[A]\nx=a\\\\\ny=1', ['2 [A] x=a\\\\', '3 [A] y=1']],
    ['[A]\nx=a\\ \ny=1', ['2 [A] x=a\\', '3 [A] y=1']],
    ['[A]\nx=end\\', ['2 [A] x=end']],
    ['[A]\nx=a=b=c\nempty=', ['2 [A] x=a=b=c', '3 [A] empty=']],
    ['', []],
  ])('parses %j as %j', (text, expected) => {
    expect(formatAssignments(text)).toEqual(expected);
  });

  it.each([
    ['x=1\n[A]\ny=1', ['3 [A] y=1'], 'a.service:1: "x=1" is ignored: it is outside any [Section]'],
    [
      '[A]\n\nnonsense\ny=1',
      ['4 [A] y=1'],
      'a.service:3: "nonsense" is ignored: it is not KEY=VALUE',
    ],
    ['[A]\n=1', [], 'a.service:2: "=1" is ignored: it is not KEY=VALUE'],
    [
      '[A]\nExecStart=/a\n  b c',
      ['2 [A] ExecStart=/a'],
      'a.service:3: "b c" is ignored: it is not KEY=VALUE. The previous line may be missing a trailing \\',
    ],
  ])('parses %j as %j with the warning: %s', (text, expected, warning) => {
    const ignored: string[] = [];
    parseUnitFile(text, 'a.service', (message) => ignored.push(message));

    expect(formatAssignments(text)).toEqual(expected);
    expect(ignored).toEqual([warning]);
  });

  it('rejects a malformed section header, as systemd does', () => {
    expect(() => parseUnitFile('[A] garbage\nx=1', 'a.service')).toThrow(
      expect.objectContaining({
        code: 'E_UNIT_FILE',
        message: 'a.service:1: "[A] garbage" is not a valid [Section] header',
      }),
    );
  });
});

describe('Unit options', () => {
  const text = '[S]\nl=1\nl=2\ns=a\ns=b\nr=1\nr=\nr=2\nr=3\nz=1\nz=\nn=a b\nn=c\n';
  const unit = new Unit('a.service', parseUnitFile(text, 'a'));

  it('accumulates the values of a list option', () => {
    expect(unit.list('S', 'l').map(({ value }) => value)).toEqual(['1', '2']);
    expect(unit.names('S', 'n')).toEqual(['a', 'b', 'c']);
  });

  it('returns the last value of a scalar option', () => {
    expect(unit.get('S', 's')).toBe('b');
  });

  it('resets an option on an empty assignment', () => {
    expect(unit.list('S', 'r').map(({ value }) => value)).toEqual(['2', '3']);
    expect(unit.get('S', 'z')).toBeUndefined();
  });

  it('keeps the options of different sections separate', () => {
    expect(unit.get('T', 's')).toBeUndefined();
  });
});

describe('value parsers', () => {
  it.each([
    ['5', 5_000],
    ['0', 0],
    ['1min 30s', 90_000],
    ['1min30s', 90_000],
    ['500ms', 500],
    ['2 h', 7_200_000],
    ['1.5s', 1_500],
    ['1d 1w', 691_200_000],
    ['20us', 0.02],
    ['infinity', Infinity],
    // Results from systemd 252 (systemd-analyze timespan).
    ['.5s', 500],
    ['5\u00b5s', 0.005],
    ['5 \u03bcs', 0.005],
    ['1h30', 3_630_000],
    ['5s.5', 5_500],
    ['5.5 .5', 6_000],
    ['+5 +3', 8_000],
    ['5\tmin', 300_000],
    ['', undefined],
    ['soon', undefined],
    ['5 parsecs', undefined],
    ['-1', undefined],
    ['.', undefined],
    ['1.s', undefined],
    ['5.5.5', undefined],
    ['5.55.5', undefined],
    ['5+3', undefined],
    ['1s infinity', undefined],
    ['1Month', undefined],
    ['1\u00b5sec', undefined],
    [`${'1'.repeat(50)}!`, undefined],
  ])('parses the time span %j as %s ms', (text, expected) => {
    expect(parseTimeSpan(text)).toBe(expected);
  });

  it.each([
    ['yes', true],
    ['On', true],
    ['1', true],
    ['off', false],
    ['f', false],
    ['maybe', undefined],
    [undefined, undefined],
  ])('parses the boolean %j as %s', (text, expected) => {
    expect(parseBoolean(text)).toBe(expected);
  });
});
