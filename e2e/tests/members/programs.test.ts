// Runs `corral try` on a sample of the programs of `npm run trial:programs`, with only the fault
// that exposes each program's bug.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, describe, expect, it } from 'vitest';
import { missingFor, tryProgram } from '../../tools/programs/trial.js';

const root = join(import.meta.dirname, '../../..');
const scratch = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

describe.each([['invoices', 'Txn: if invoices/1 does not exist: put invoices/1#1=answer-lost']])(
  'corral try on the program %s',
  (name, only) => {
    const folder = join(root, 'e2e/corpus/programs', name);
    const missing = missingFor(folder);
    if (missing !== undefined)
      reportNotTested(`${name} is not tested here: apt-get install ${missing}`);

    it.runIf(missing === undefined)(
      'finds the bug, and reports nothing after the fix',
      async () => {
        const given = { root, scratch, flags: ['--only', only] };
        const wrong = await tryProgram(folder, { ...given, isMended: false });
        const right = await tryProgram(folder, { ...given, isMended: true });

        expect(wrong.found).toEqual([only]);
        expect(right).toMatchObject({ found: [], survived: 1 });
      },
      240_000,
    );
  },
);
