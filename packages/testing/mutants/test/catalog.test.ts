// Checks that the catalog of planted bugs matches the sources.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { stackBugs } from '../src/catalog/stack.js';
import { parseCommand } from '../src/command/args.js';
import { mutants } from '../src/index.js';
import type { Mutant } from '../src/index.js';
import { assertPlantable, repoRoot } from '../src/trial/plant.js';

const catalog = [...mutants, ...stackBugs];

describe('mutant catalog', () => {
  it('contains only mutants that match the sources and have unique names', () => {
    for (const bug of catalog) assertPlantable(bug);

    expect(new Set(catalog.map(({ name }) => name)).size).toBe(catalog.length);
  });

  it.each(['cloudinit', 'coreos/fleet', 'coreos/locksmith', 'coreos/flannel'])(
    'has at least two bugs in %s for the suite',
    (dir) => {
      expect(stackBugs.filter(({ file }) => file.startsWith(`${dir}/`)).length).toBeGreaterThan(1);
    },
  );

  it('names only stories that exist', () => {
    const files = stackBugs.map(({ story }) => `e2e/tests/failover/${story}.test.ts`);

    expect(files.filter((file) => !existsSync(join(repoRoot, file)))).toEqual([]);
  });

  it('has a mutant for every rule', () => {
    const rules = new Set(mutants.map(({ rule }) => rule));
    const allRules = [
      ...listRules('R', 32),
      ...listRules('S', 17),
      ...listRules('V', 5),
      'C1',
      ...listRules('H', 5),
    ];

    expect(allRules.filter((rule) => !rules.has(rule))).toEqual([]);
  });

  it('lists all mutants, or those of one rule, with `--list`', () => {
    const parsed = parseCommand(['--list', 'S9'], mutants) as {
      readonly selected: readonly Mutant[];
    };

    expect(parsed.selected.map(({ rule }) => rule)).toContain('S9');
    expect(new Set(parsed.selected.map(({ rule }) => rule)).size).toBe(1);
    expect(parseCommand(['--list'], mutants)).toMatchObject({ kind: 'list', selected: catalog });
  });

  it('rejects a mutant whose original text is no longer in the source', () => {
    const [first] = mutants;

    expect(() => assertPlantable({ ...(first as Mutant), from: 'no such text' })).toThrow(
      expect.objectContaining({
        code: 'E_MUTANT_TEXT',
        message: expect.stringMatching(
          /vote-before-save.*occurs 0 times in packages\/etcd\/raft/,
        ) as string,
      }) as Error,
    );
  });
});

function listRules(letter: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, i) => `${letter}${i + 1}`);
}
