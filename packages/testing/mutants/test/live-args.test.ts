// Tests the options of `corral-mutants --against`, and its file of bugs.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { failoverSet } from '../src/catalog/index.js';
import { stackBugs } from '../src/catalog/stack.js';
import { parseCommand } from '../src/command/args.js';
import type { LiveCommand } from '../src/command/args.js';
import { mutants } from '../src/index.js';
import { assertPlantable } from '../src/trial/plant.js';

const edit = { file: 'etcd/raft/src/quorum.ts', from: 'size / 2', to: 'size / 3' };

describe('--against', () => {
  it.each(['check', 'suite failover'])('selects the whole failover set with `%s`', (line) => {
    const { bugs, hasControl } = parseLive('--against', ...line.split(' '));

    expect(bugs.map(({ name }) => name).sort()).toEqual([...failoverSet].sort());
    expect([bugs.length, hasControl]).toEqual([15, false]);
  });

  it('adds the bugs of the whole stack for the suite', () => {
    expect(parseLive('--against', 'suite', 'stack').bugs).toEqual(stackBugs);
    expect(parseLive('--against', 'suite').bugs).toEqual([
      ...parseLive('--against', 'check').bugs,
      ...stackBugs,
    ]);
  });

  it('selects only the unmodified code with `none`', () => {
    expect(parseLive('--against', 'check', 'none', '--runs', '10')).toMatchObject({
      bugs: [],
      hasControl: true,
      runs: 10,
    });
  });

  it.each([
    ['check', undefined],
    ['check --fresh', { firstSeed: 1 }],
    ['check --fresh --seed 101', { firstSeed: 101 }],
  ])('selects the cluster and the first seed with `%s`', (line, fresh) => {
    expect(parseLive('--against', ...line.split(' ')).fresh).toEqual(fresh);
  });

  it.each([
    ['--fresh', '--fresh needs --against check'],
    ['--against suite --fresh', '--fresh needs --against check'],
    ['--against check --seed 2', '--seed needs --fresh'],
    ['--against check --fresh --seed 1-5', '--seed must be an integer of at least 1'],
    ['--against sim', '--against must be suite or check, not "sim"'],
    ['--runs 3', '--runs needs --against'],
    ['stack', '"stack" needs --against suite'],
    ['--against check stack', '"stack" needs --against suite'],
    ['none', '"none" needs --against'],
    ['--against suite --list', '--list cannot be used with --against'],
    ['--against suite --runs 0', '--runs must be an integer of at least 1'],
    ['--against check --tests reads', '--tests needs --against suite'],
    ['--against check --bugs /no/such.json', 'cannot read the bugs in /no/such.json: '],
  ])('rejects `%s`', (line, message) => {
    expect(parseError(...line.split(' '))).toContain(message);
  });
});

describe('--bugs', () => {
  it('selects all bugs of the file or the named ones, and ignores notes', () => {
    const bugs = [
      { name: 'a', ...edit, why: 'a note' },
      { name: 'b', ...edit, also: [edit] },
    ];
    const args = ['--against', 'check', '--bugs', writeBugFile(bugs)];

    expect(parseLive(...args).bugs).toEqual([{ name: 'a', ...edit, also: [] }, bugs[1]]);
    expect(parseLive(...args, 'b').bugs).toEqual([bugs[1]]);
    expect(parseError(...args, 'c')).toContain('has no bug "c". Choose from: a, b');
  });

  it.each([
    ['raft/src/quorum.ts', 'etcd/raft/src/quorum.ts'],
    ['v2-store/src/index.ts', 'etcd/v2-store/src/index.ts'],
    ['kv-raft/src/main.ts', 'kv-raft/src/main.ts'],
  ])('resolves the path %s', (file, resolved) => {
    const path = writeBugFile([{ name: 'a', ...edit, file }]);

    expect(parseLive('--against', 'check', '--bugs', path).bugs).toMatchObject([
      { file: resolved },
    ]);
  });

  const bug = { name: 'a', ...edit };
  it.each([
    [bug, 'expected an array of objects'],
    [[bug, null], 'bug 2: expected an object'],
    [[edit], 'bug 1: "name" must'],
    [[bug, bug], 'bug 2: the name "a" is already taken'],
    [[{ ...bug, name: 'none' }], 'the name "none" is already taken'],
    [
      [{ ...bug, file: 'packages/etcd/raft/src/quorum.ts' }],
      'bug 1 (a): "file" must be a source file',
    ],
    [[{ ...bug, file: 'etcd/raft/src/../../../vitest.config.ts' }], '"file" must be a source file'],
    [[{ ...bug, from: '' }], '"from" must be'],
    [[{ ...bug, to: bug.from }], '"to" must be a text that differs'],
    [[{ ...bug, also: [{ ...edit, to: 1 }] }], 'bug 1 (a), edit 1 of "also": "to" must'],
    [[{ ...bug, and: [edit] }], 'unknown field "and"'],
  ])('rejects invalid content (%#)', (content, message) => {
    expect(parseError('--against', 'check', '--bugs', writeBugFile(content))).toContain(message);
  });

  it.each([
    [
      { ...bug, file: 'etcd/raft/src/gone.ts' },
      'packages/etcd/raft/src/gone.ts does not exist. Correct it',
    ],
    [{ ...bug, also: [edit] }, 'occurs 0 times in packages/etcd/raft/src/quorum.ts'],
  ])('rejects a bug that cannot be applied (%#)', (invalidBug, message) => {
    expect(() => assertPlantable(invalidBug)).toThrow(message);
  });
});

function parseLive(...args: readonly string[]): LiveCommand {
  const parsed = parseCommand(args, mutants);
  if (parsed.kind !== 'live-command') throw new Error(JSON.stringify(parsed));
  return parsed.command;
}

function parseError(...args: readonly string[]): string {
  const parsed = parseCommand(args, mutants);
  return parsed.kind === 'usage-error' ? parsed.message : 'no error';
}

function writeBugFile(content: unknown): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-bugs-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, 'bugs.json'), JSON.stringify(content));
  return join(dir, 'bugs.json');
}
