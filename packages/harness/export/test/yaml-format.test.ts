import { expect, test } from 'vitest';
import { commented, formatComment, formatYaml } from '../src/yaml-format.js';

const formatScalar = (text: string): string => formatYaml({ key: text }).slice('key: '.length, -1);

test.each(['corral/etcd2:0.2.0', 'n1', '/var/lib/etcd', 'http://n1:2379'])(
  'leaves %s unquoted',
  (text) => {
    expect(formatScalar(text)).toBe(text);
  },
);

test.each([
  '',
  'on',
  'No',
  '1.5',
  '0x1f',
  '0X1F',
  '=',
  '<<',
  '12:30',
  '- a',
  'a: b',
  'a:',
  'a,b',
  'a #b',
  '$HOME',
  'two\nlines',
  'two\u2028lines',
  'two\u0085lines',
  'a\u007fb',
  'a\u001b[31mb',
  'a\u202eb',
  '~',
])('quotes %j, which YAML would otherwise misread', (text) => {
  expect(formatScalar(text)).toMatch(/^"[ -~]*"$/);
  expect(JSON.parse(formatScalar(text))).toBe(text);
});

test('comments out every line, regardless of the kind of line break', () => {
  expect(formatYaml({ a: { b: commented('one\ntwo\r\nthree\u2028four', [1]) } })).toBe(
    'a:\n  # one\n  # two\n  # three\n  # four\n  b:\n    - 1\n',
  );
});

test('escapes terminal control characters in a comment', () => {
  expect(formatComment('nl\u001b[31m.service\u202e')).toBe('# nl\\u001b[31m.service\\u202e');
});
