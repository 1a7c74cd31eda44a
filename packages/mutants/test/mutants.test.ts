// Checks that the catalog of planted bugs matches the sources and the README.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseCommand } from '../src/command/args.js';
import { rowsOf, withTable } from '../src/command/table.js';
import { mutants } from '../src/index.js';
import type { Mutant } from '../src/index.js';
import { checkPlanted } from '../src/trial/plant.js';

describe('the planted bugs', () => {
  it('can all be planted, each under a name of its own', () => {
    for (const mutant of mutants) checkPlanted(mutant);

    expect(new Set(mutants.map(({ name }) => name)).size).toBe(mutants.length);
  });

  it('break every rule', () => {
    const rules = new Set(mutants.map(({ rule }) => rule));
    const wanted = [...numbered('R', 31), ...numbered('S', 17), ...numbered('V', 5)];

    expect(wanted.filter((rule) => !rules.has(rule))).toEqual([]);
  });

  it('have been caught: each has a row in the README', () => {
    const readme = readFileSync(join(import.meta.dirname, '../README.md'), 'utf8');

    expect([...rowsOf(readme).keys()]).toEqual(mutants.map(({ name }) => name));
  });

  it('leave the README unchanged when --update has no new results', async () => {
    const readme = readFileSync(join(import.meta.dirname, '../README.md'), 'utf8');

    expect(await withTable(readme, [], mutants)).toBe(readme);
  });

  it('can be listed, all or those of a rule', () => {
    const listed = parseCommand(['--list', 'S9'], mutants) as {
      readonly chosen: readonly Mutant[];
    };

    expect(listed.chosen.map(({ rule }) => rule)).toContain('S9');
    expect(new Set(listed.chosen.map(({ rule }) => rule)).size).toBe(1);
    expect(parseCommand(['--list'], mutants)).toMatchObject({ kind: 'list', chosen: mutants });
  });

  it('are errors once their text is gone', () => {
    const [first] = mutants;

    expect(() => checkPlanted({ ...(first as Mutant), from: 'no such text' })).toThrow(
      expect.objectContaining({
        code: 'E_MUTANT_TEXT',
        message: expect.stringMatching(
          /vote-before-save.*occurs 0 times in packages\/raft/,
        ) as string,
      }) as Error,
    );
  });
});

function numbered(letter: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, i) => `${letter}${i + 1}`);
}
