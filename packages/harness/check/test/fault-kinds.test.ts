// Tests what must hold for the descriptor of every kind of fault.
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import {
  allCheckFaultKinds,
  faultKinds,
  getUnsupportedReason,
  parameterTypes,
} from '../src/faults.js';
import { parseFault } from '../src/parse-fault.js';
import { toPlannedSpecs } from './support/planned-faults.js';

it('the table in the docs lists every kind, and where it works', () => {
  const page = readFileSync(
    new URL('../../../../docs/reference/faults.md', import.meta.url),
    'utf8',
  );
  const [table = ''] = /^\| Kind .*(\n\|.*)+/m.exec(page) ?? [];
  const rows = table
    .split('\n')
    .slice(2)
    .map((line) =>
      line
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim().replaceAll('`', '')),
    )
    .map((cells) => [cells[0], ...cells.slice(-4)]);
  // Bare nodes are of the process runtime.
  const columns = [
    ['process', 'corral'],
    ['process', 'corral'],
    ['docker', 'corral'],
    ['docker', 'etcd'],
  ] as const;

  expect(rows).toEqual(
    faultKinds.map((kind) => [
      kind,
      ...columns.map(([runtime, store]) =>
        getUnsupportedReason({ kind }, runtime, store) === undefined
          ? 'yes'
          : store === 'etcd' && ['disk', 'power-loss', 'corrupt'].includes(kind)
            ? 'with --disk'
            : 'no',
      ),
    ]),
  );
});

it('keeps the kinds of a check of etcd and their order, on which its seeds depend', () => {
  expect(allCheckFaultKinds.join(' ')).toBe(
    'kill pause stop partition one-way refuse reset slow drop power-loss disk clock',
  );
});

it.each(allCheckFaultKinds)('a check chooses valid parameters for %s', (kind) => {
  const names = ['n1', 'n2', 'n3'];
  for (const degree of [0, 0.25, 0.5, 0.7, 0.999]) {
    const fault = { kind, victims: [0, 1], restMs: 0, holdMs: 0, degree };
    for (const spec of toPlannedSpecs(fault, names, names)) expect(parseFault(spec)).toEqual(spec);
  }
});

it.each([
  ['-1h', -3_600_000],
  ['+90s', 90_000],
  ['1.5ms', 1.5],
  ['--1h', undefined],
  ['-1', undefined],
])('the offset %s is %s ms', (text, ms) => {
  expect(parameterTypes.offset.parse(text)).toBe(ms);
  if (ms !== undefined) expect(parameterTypes.offset.format(ms)).toBe(text.replace('+', ''));
});
