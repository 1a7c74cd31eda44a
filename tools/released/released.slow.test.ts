// Checks backward compatibility: every export, flag and JSON field in the recorded contract of an
// earlier release must still exist. `node tools/released/record-release.js NAME` records a new release.
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { listResponseShapes } from './responses.js';
import { compareNewExports, findBreakingChanges } from './compare.js';
import { readContracts } from './contract.js';
import type { Contract } from './contract.js';
import { listExports } from './exports.js';
import { intendedNewExports } from './new-exports.js';
import { listCommandFlags } from './programs.js';

const root = join(import.meta.dirname, '../..');

describe('findBreakingChanges', () => {
  const released: Contract = {
    exports: { '@corral/kit': { Clock: 'type', poll: 'value' } },
    programs: { 'corral up': ['--central', '-o'], 'corral ls': [] },
    answers: { 'corral ls': ['[].name string', '[].leader'] },
  };

  it('accepts added exports, flags and fields', () => {
    const current: Contract = {
      exports: { '@corral/kit': { Clock: 'value', poll: 'value', more: 'value' } },
      programs: { 'corral up': ['--central', '--more', '-o'], 'corral ls': ['-o'] },
      answers: { 'corral ls': ['[].name string', '[].leader string', '[].more number'] },
    };

    expect(findBreakingChanges(released, current)).toEqual([]);
  });

  it('reports each missing export, command, flag and field', () => {
    const current: Contract = {
      exports: { '@corral/kit': { poll: 'type' } },
      programs: { 'corral up': ['-o'] },
      answers: { 'corral ls': ['[].name number'] },
    };

    expect(findBreakingChanges(released, current)).toEqual([
      '@corral/kit: Clock is missing. Keep exporting it from here, even if the code has moved',
      '@corral/kit: poll is exported only as a type. Keep exporting it from here, even if the code has moved',
      'corral up: --central is missing',
      'corral ls: the command is missing',
      'corral ls: "[].name string" is missing from the JSON output',
      'corral ls: "[].leader" is missing from the JSON output',
    ]);
  });
});

describe('compareNewExports', () => {
  const withExports = (exports: Contract['exports']): Contract => ({
    exports,
    programs: {},
    answers: {},
  });

  it('reports new exports that are not listed, and listed ones that are not new', () => {
    const released = withExports({ kit: { old: 'value' } });
    const current = withExports({
      kit: { old: 'value', listed: 'value', Unlisted: 'type' },
      'kit/new': { old: 'value' },
    });

    expect(compareNewExports([released], current, { kit: ['old', 'listed', 'gone'] })).toEqual([
      expect.stringMatching(/^kit: Unlisted is new/),
      expect.stringMatching(/^kit\/new: old is new/),
      expect.stringMatching(/^kit: old is released/),
      expect.stringMatching(/^kit: gone is released or no longer exported/),
    ]);
  });
});

describe('the current build', () => {
  const empty: Contract = { exports: {}, programs: {}, answers: {} };
  let current = empty;

  beforeAll(async () => {
    // List the flags and the JSON fields in the background. Both use child processes, which run
    // while this process reads the exports from the sources.
    const releasedCommands = readContracts().flatMap(([, { programs }]) => Object.keys(programs));
    const listings = Promise.all([
      listCommandFlags(root, releasedCommands),
      listResponseShapes(root),
    ]);
    const exports = listExports(root);
    const [programs, responses] = await listings;
    current = { exports, programs, answers: responses };
  }, 180_000);

  it.each(readContracts())('is backward compatible with release %s', (_name, released) => {
    expect(findBreakingChanges(released, current)).toEqual([]);
  });

  it('adds only the intended exports to the public entry points', () => {
    const releases = readContracts().map(([, contract]) => contract);

    expect(compareNewExports(releases, current, intendedNewExports)).toEqual([]);
  });
});
