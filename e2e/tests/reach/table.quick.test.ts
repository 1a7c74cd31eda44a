// Checks the table of the reach matrix against the registry of faults and the docs, without a cluster.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { faultKinds as allKinds, missCauses } from '@corral/check/faults';
import { expect, it } from 'vitest';
import { rows } from './support/table.js';

/** `ip-change` needs a Compose project, which the matrix does not boot. */
const faultKinds = allKinds.filter((kind) => kind !== 'ip-change');

it('has a row for every kind of fault', () => {
  expect(new Set(rows.map(({ kind }) => kind))).toEqual(new Set(faultKinds));
});

it('shows the effect of every kind except clock', () => {
  const reachingKinds = new Set(
    rows.filter(({ warning, isRejected }) => !warning && !isRejected).map(({ kind }) => kind),
  );

  expect(faultKinds.filter((kind) => !reachingKinds.has(kind))).toEqual(['clock']);
});

it('has every cause of a missed program listed in docs/reference/faults.md', () => {
  const page = readFileSync(join(import.meta.dirname, '../../../docs/reference/faults.md'), 'utf8');
  const [table = ''] = /^\| `cause` .*\n(\|.*\n)+/m.exec(page) ?? [];

  for (const cause of missCauses) expect(table).toContain(`| \`${cause}\``);
});
