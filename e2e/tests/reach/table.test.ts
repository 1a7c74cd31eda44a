// Checks the table of the reach matrix against the registry of faults and the docs, without a cluster.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { faultKinds } from '@corral/check/internal/faults';
import { expect, it } from 'vitest';
import { columns } from './support/programs.js';
import { rows } from './support/table.js';

it('has a row for every kind of fault', () => {
  expect(new Set(rows.map(({ kind }) => kind))).toEqual(new Set(faultKinds));
});

it('shows the effect of every kind except clock', () => {
  const reachingKinds = new Set(rows.filter(({ warning }) => !warning).map(({ kind }) => kind));

  expect(faultKinds.filter((kind) => !reachingKinds.has(kind))).toEqual(['clock']);
});

it('is the table in docs/reference/fault-reach.md', () => {
  const page = readFileSync(
    join(import.meta.dirname, '../../../docs/reference/fault-reach.md'),
    'utf8',
  );
  const [table = ''] = /^\| Fault .*\n(\|.*\n)+/m.exec(page) ?? [];
  const [header, , ...body] = table
    .trim()
    .split('\n')
    .map((line) => line.split(/ *\| */).slice(1, -1));

  expect(header?.slice(2)).toEqual(columns);
  expect(body).toEqual(
    rows
      .filter(({ warning }) => !warning)
      .map(({ title, effect, columns: applicable = columns }) => [
        title,
        effect,
        ...columns.map((column) => (applicable.includes(column) ? 'yes' : '-')),
      ]),
  );
});

it('has its warnings listed in docs/reference/faults.md', () => {
  const page = readFileSync(join(import.meta.dirname, '../../../docs/reference/faults.md'), 'utf8');
  const [table = ''] = /^\| `cause` .*\n(\|.*\n)+/m.exec(page) ?? [];

  for (const { warning } of rows) if (warning) expect(table).toContain(`| \`${warning}\``);
});
