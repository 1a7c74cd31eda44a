// Tests the editor's indentation helpers.
import { expect, it } from 'vitest';
import { indentAfter, indentLines, outdentLines } from '../../src/page/indentation.js';

it.each([
  ['hostname: n1', 0],
  ['coreos:', 2],
  ['    content: |', 6],
  ['  - name: etcd2.service', 4],
  ['  - core', 2],
  ['    [Service]', 4],
])('indents the line after %j by %i spaces', (line, spaces) => {
  expect(indentAfter(line)).toBe(' '.repeat(spaces));
});

it('indents and outdents a block, and leaves empty lines empty', () => {
  const lines = ['units:', '', '  - name: a'];

  expect(indentLines(lines)).toEqual(['  units:', '', '    - name: a']);
  expect(outdentLines(indentLines(lines))).toEqual(lines);
  expect(outdentLines(lines)).toEqual(['units:', '', '- name: a']);
});
