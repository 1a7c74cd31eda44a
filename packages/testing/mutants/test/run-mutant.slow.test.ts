// Checks that a few of the planted bugs are caught. `npx corral-mutants` runs all of them.
import { describe, expect, it } from 'vitest';
import { mutants } from '../src/index.js';
import type { Mutant } from '../src/index.js';
import { runMutant } from '../src/trial/run-mutant.js';

const options = { budgetSeconds: 60, signal: new AbortController().signal };

// Each test needs a few seconds of CPU time, and the host may be busy.
describe('runMutant', { timeout: 300_000 }, () => {
  // One mutant for each checker: `cluster`, `core` and `tests`.
  it.each(['vote-before-save', 'lost-probe', 'no-lease'])(
    'catches the mutant `%s`',
    async (name) => {
      const mutant = mutants.find((candidate) => candidate.name === name) as Mutant;

      expect(await runMutant(mutant, options)).toMatchObject({ outcome: 'caught' });
    },
  );

  it('reports that a mutant that changes nothing has survived', async () => {
    const text = 'return Math.floor(size / 2) + 1;';
    const file = 'etcd/raft/src/quorum.ts';
    const noOpMutant = {
      name: 'nothing',
      rule: 'R1',
      does: 'nothing wrong',
      file,
      from: text,
      to: text,
    };

    const verdict = await runMutant(
      { ...noOpMutant, violates: /./ },
      { ...options, budgetSeconds: 1 },
    );

    expect(verdict).toMatchObject({ outcome: 'survived' });
  });
});
