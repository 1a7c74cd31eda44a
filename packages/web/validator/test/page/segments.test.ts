// Tests how a line is split into highlighted segments.
import { expect, it } from 'vitest';
import { toUnderline, splitIntoSegments } from '../../src/page/segments.js';

/**
 * Renders each styled segment as its class names followed by its text in parentheses, such as
 * `key(hostname:) n1`.
 */
function render(line: string, ...marks: Parameters<typeof splitIntoSegments>[1]): string {
  return splitIntoSegments(line, marks)
    .map(({ text, classNames }) =>
      classNames.length === 0 ? text : `${classNames.join('+')}(${text})`,
    )
    .join('');
}

it.each([
  ['', ''],
  ['#cloud-config', 'comment(#cloud-config)'],
  ['hostname: n1 # mine: yes', 'key(hostname:) n1 comment(# mine: yes)'],
  ['  - name: a.service', '  - key(name:) a.service'],
  ['  ip: $private_ipv4', '  key(ip:) variable($private_ipv4)'],
  ['  [Service]', 'section(  [Service])'],
  ['url: http://a/#b', 'key(url:) http://a/#b'],
])('highlights %j', (line, expected) => {
  expect(render(line)).toBe(expected);
});

it("combines a finding's underline with the syntax highlighting", () => {
  const line = 'hostnme: n1';

  const finding = { severity: 'warning', line: 2, column: 1, endColumn: 8, message: '' } as const;

  expect(render(line, toUnderline(finding))).toBe('key+warning(hostnme)key(:) n1');
  expect(render(line, { from: 9, to: 40, name: 'error' })).toBe('key(hostnme:) error(n1)');
});
