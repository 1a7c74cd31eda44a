// Checks backward compatibility: every export, member, flag and JSON field in contract.txt must still exist.
// `node tools/released/record-release.js NAME` merges a new release into that file.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findPackages } from '@corral/kit/internal';
import { beforeAll, describe, expect, it } from 'vitest';
import { compareNewExports, findBreakingChanges } from './compare.js';
import { formatContract, parseContract, readReleasedContract } from './contract-file.js';
import { listContract, mergeContracts } from './contract.js';
import type { Contract } from './contract.js';
import { intendedNewExports } from './new-exports.js';
import { listRenamedPackages, toCurrentEntry } from './packages.js';

const root = join(import.meta.dirname, '../..');

describe('findBreakingChanges', () => {
  const released: Contract = {
    exports: { '@corral/kit': { Clock: 'type', poll: 'value' } },
    members: { 'corral: Cluster': ['down', 'kill'], 'corral: Cluster.kill()': ['node'] },
    programs: { 'corral up': ['--central', '-o'], 'corral ls': [] },
    responses: { 'corral ls': ['[].name string', '[].leader'] },
  };

  it('accepts added exports, flags and fields', () => {
    const current: Contract = {
      exports: { '@corral/kit': { Clock: 'value', poll: 'value', more: 'value' } },
      members: { ...released.members, 'corral: Cluster': ['down', 'kill', 'more'] },
      programs: { 'corral up': ['--central', '--more', '-o'], 'corral ls': ['-o'] },
      responses: { 'corral ls': ['[].name string', '[].leader string', '[].more number'] },
    };

    expect(findBreakingChanges(released, current)).toEqual([]);
  });

  it('reports each missing export, member, command, flag and field', () => {
    const current: Contract = {
      exports: { '@corral/kit': { poll: 'type' } },
      members: { 'corral: Cluster': ['down'] },
      programs: { 'corral up': ['-o'] },
      responses: { 'corral ls': ['[].name number'] },
    };

    expect(findBreakingChanges(released, current)).toEqual([
      '@corral/kit: Clock is missing. Keep exporting it from here, even if the code has moved',
      '@corral/kit: poll is exported only as a type. Keep exporting it from here, even if the code has moved',
      'corral: Cluster.kill is missing',
      'corral: Cluster.kill().node is missing',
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
    members: {},
    programs: {},
    responses: {},
  });

  it('reports new exports that are not listed, and listed ones that are not new', () => {
    const released = withExports({ kit: { old: 'value' } });
    const current = withExports({
      kit: { old: 'value', listed: 'value', Unlisted: 'type' },
      'kit/new': { old: 'value' },
    });
    const intended = { kit: ['old', 'listed', 'gone'] };

    expect(compareNewExports(released, current, intended, new Map())).toEqual([
      expect.stringMatching(/^kit: Unlisted is new/),
      expect.stringMatching(/^kit\/new: old is new/),
      expect.stringMatching(/^kit: old is released/),
      expect.stringMatching(/^kit: gone is released or no longer exported/),
    ]);
  });

  it('reports only the added exports of a renamed package, under its current name', () => {
    const released = withExports({ '@corral/old/sub': { kept: 'value' } });
    const kinds = { kept: 'value', added: 'value' } as const;
    const current = withExports({ '@corral/old/sub': kinds, '@corral/new/sub': kinds });
    const renamed = new Map([['@corral/old', '@corral/new']]);

    expect(compareNewExports(released, current, {}, renamed)).toEqual([
      expect.stringMatching(/^@corral\/new\/sub: added is new/),
    ]);
  });
});

describe('the contract of two releases', () => {
  const first: Contract = {
    exports: { kit: { A: 'value', B: 'type', C: 'type' } },
    members: { 'corral: typeof A': ['a'] },
    programs: { 'corral up': ['-o'], 'corral ls': [] },
    responses: { 'store: GET /': ['.a', '.b string', '.c', '.d number'] },
  };
  const second: Contract = {
    exports: { kit: { A: 'type', B: 'value' }, raft: { D: 'value' } },
    members: { 'corral: typeof A': ['b'] },
    programs: { 'corral up': ['--central', '-o'] },
    responses: { 'store: GET /': ['.a string', '.b', '.c.e number', '.d string'] },
  };

  it('keeps everything of both, and prefers values and typed fields', () => {
    expect(mergeContracts(first, second)).toEqual({
      exports: { kit: { A: 'value', B: 'value', C: 'type' }, raft: { D: 'value' } },
      members: { 'corral: typeof A': ['a', 'b'] },
      programs: { 'corral up': ['-o', '--central'], 'corral ls': [] },
      responses: {
        'store: GET /': ['.b string', '.c', '.d number', '.a string', '.c.e number', '.d string'],
      },
    });
  });

  it('is parsed as it was formatted', () => {
    const contract = { ...first, releases: ['older', 'newer'] };

    expect(parseContract(formatContract(contract))).toEqual(contract);
  });
});

describe('the current build', () => {
  const released = readReleasedContract();
  const renamed = listRenamedPackages(root);

  describe('compared with the contract', () => {
    let current: Contract;

    // This analyzes the public types and starts every program, which takes minutes on a busy machine.
    beforeAll(async () => {
      current = await listContract(root, released);
    }, 600_000);

    it('is backward compatible with every release', () => {
      expect(findBreakingChanges(released, current)).toEqual([]);
    });

    it('adds only the intended exports to the public entry points', () => {
      expect(compareNewExports(released, current, intendedNewExports, renamed)).toEqual([]);
    });
  });

  it('gives Node the same modules under the released and the current package names', async () => {
    const packages = findPackages(root);
    // The entries come from the contract, so that a missing alias fails instead of being left out.
    const entryPairs = Object.keys(released.exports)
      .filter((entry) => !packages.has(entry.split('/')[1] ?? ''))
      // Fixtures for vitest are meant to load only inside a test run.
      .filter((entry) => !entry.endsWith('/vitest'))
      .map((entry) => [entry, toCurrentEntry(entry, renamed)]);
    const script = `for (const [released, current] of ${JSON.stringify(entryPairs)}) {
      if ((await import(released)) === (await import(current))) console.log(released);
    }`;

    const { stdout } = await promisify(execFile)(
      process.execPath,
      ['--input-type=module', '--eval', script],
      { cwd: root },
    );

    expect(stdout.trim().split('\n')).toEqual(entryPairs.map(([entry]) => entry));
  });
});
