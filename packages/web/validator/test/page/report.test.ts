// Tests how findings are selected and formatted.
import { expect, it } from 'vitest';
import {
  formatCounts,
  selectFindingsToList,
  selectFindingsToUnderline,
  formatReport,
} from '../../src/page/report.js';

const location = { rule: 'unknown-key', line: 2, column: 3 };

it('includes locations, messages and hints in the report', () => {
  const findings = [
    { severity: 'error', ...location, line: 0, message: 'no text' },
    { severity: 'warning', ...location, message: 'no unit', hint: 'add:\n- name: a' },
  ] as const;

  expect(formatReport('n1.yaml', findings)).toBe(`n1.yaml: 1 error, 1 warning
whole file: error: no text
line 2, column 3: warning: no unit
    add:
    - name: a
`);
  expect(formatReport('n1.yaml', [])).toBe('n1.yaml: no findings\n');
});

it('uses singular and plural forms in counts', () => {
  const finding = { severity: 'info', ...location, message: '' } as const;

  expect(formatCounts([finding])).toBe('1 note');
  expect(formatCounts([finding, finding])).toBe('2 notes');
});

it('limits identical findings in the list, so that different ones still appear', () => {
  const baseFinding = { severity: 'warning', ...location, message: 'no unit' } as const;
  const differentFinding = { ...baseFinding, hint: 'add one' };
  const distinctFindings = Array.from({ length: 300 }, (_, i) => ({
    ...baseFinding,
    message: `no ${i}`,
  }));
  const identicalFindings = Array.from({ length: 1_000 }, () => baseFinding);

  expect(selectFindingsToList([...identicalFindings, differentFinding])).toEqual([
    ...identicalFindings.slice(0, 20),
    differentFinding,
  ]);
  expect(selectFindingsToList(distinctFindings)).toEqual(distinctFindings.slice(0, 200));
});

it('underlines more identical findings in the editor than the list shows', () => {
  const baseFinding = { severity: 'warning', ...location, message: 'no unit' } as const;
  const identicalFindings = Array.from({ length: 1_000 }, (_, i) => ({
    ...baseFinding,
    line: i + 1,
  }));
  const differentFinding = { ...baseFinding, line: 1_001, message: 'no name' };

  expect(selectFindingsToUnderline(identicalFindings.slice(0, 30))).toEqual(
    identicalFindings.slice(0, 30),
  );
  expect(selectFindingsToUnderline([...identicalFindings, differentFinding])).toEqual([
    ...identicalFindings.slice(0, 200),
    differentFinding,
  ]);
});
