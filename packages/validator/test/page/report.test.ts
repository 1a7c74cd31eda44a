// Tests how findings are selected and formatted.
import { expect, it } from 'vitest';
import { countsOf, listedOf, markedOf, reportOf } from '../../src/page/report.js';

const place = { rule: 'unknown-key', line: 2, column: 3 };

it('includes locations, messages and hints in the report', () => {
  const findings = [
    { severity: 'error', ...place, line: 0, message: 'no text' },
    { severity: 'warning', ...place, message: 'no unit', hint: 'add:\n- name: a' },
  ] as const;

  expect(reportOf('n1.yaml', findings)).toBe(`n1.yaml: 1 error, 1 warning
whole file: error: no text
line 2, column 3: warning: no unit
    add:
    - name: a
`);
  expect(reportOf('n1.yaml', [])).toBe('n1.yaml: no findings\n');
});

it('uses singular and plural forms in counts', () => {
  const finding = { severity: 'info', ...place, message: '' } as const;

  expect(countsOf([finding])).toBe('1 note');
  expect(countsOf([finding, finding])).toBe('2 notes');
});

it('caps the list, so that identical findings do not crowd out different ones', () => {
  const same = { severity: 'warning', ...place, message: 'no unit' } as const;
  const other = { ...same, hint: 'add one' };
  const others = Array.from({ length: 300 }, (_, i) => ({ ...same, message: `no ${i}` }));
  const many = Array.from({ length: 1_000 }, () => same);

  expect(listedOf([...many, other])).toEqual([...many.slice(0, 20), other]);
  expect(listedOf(others)).toEqual(others.slice(0, 200));
});

it('marks more identical findings in the editor than it lists', () => {
  const same = { severity: 'warning', ...place, message: 'no unit' } as const;
  const many = Array.from({ length: 1_000 }, (_, i) => ({ ...same, line: i + 1 }));
  const other = { ...same, line: 1_001, message: 'no name' };

  expect(markedOf(many.slice(0, 30))).toEqual(many.slice(0, 30));
  expect(markedOf([...many, other])).toEqual([...many.slice(0, 200), other]);
});
