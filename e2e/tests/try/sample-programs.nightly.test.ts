// Runs `corral try` on some of the programs that `npx nx trial-programs` uses. To save time, it
// injects only the fault that exposes each program's bug.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, describe, expect, it } from 'vitest';
import { findMissingPackages, tryProgram } from '../../tools/programs/trial.js';

const repoRoot = join(import.meta.dirname, '../../..');
const scratchDir = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
afterAll(() => rmSync(scratchDir, { recursive: true, force: true }));

describe.each([['invoices', 'Txn: if invoices/1 does not exist: put invoices/1#1=answer-lost']])(
  '`corral try` on the program `%s`',
  (name, faultId) => {
    const programDir = join(repoRoot, 'e2e/corpus/programs', name);
    const missingPackage = findMissingPackages(programDir);
    if (missingPackage !== undefined)
      reportNotTested(`${name} is not tested here: apt-get install ${missingPackage}`);

    it.runIf(missingPackage === undefined)(
      'reports the bug before the fix and nothing after it',
      async () => {
        const options = { repoRoot, scratchDir, flags: ['--central', '1', '--only', faultId] };
        const buggy = await tryProgram(programDir, { ...options, isFixed: false });
        const fixed = await tryProgram(programDir, { ...options, isFixed: true });

        expect(buggy.findingIds).toEqual([faultId]);
        expect(fixed).toMatchObject({ findingIds: [], survived: 1 });
      },
      240_000,
    );
  },
);
