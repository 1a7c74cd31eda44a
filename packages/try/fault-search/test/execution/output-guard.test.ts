import { existsSync, linkSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Command } from '../../src/execution/command-outputs.js';
import { DisplacedFiles } from '../../src/execution/displaced-files.js';
import { guardOutputs, rejectSnapshotUpdate } from '../../src/execution/output-guard.js';
import { createRunnerContext } from '../runners/runner-context.js';

const scripts = {
  test: 'npm run unit --',
  unit: 'jest',
  loop: 'npm run loop',
  report: 'jest --outputFile "old report" | tee log',
};
const files = { 'package.json': JSON.stringify({ scripts }), 'old report': 'old' };

function guard(command: Command, scratchDir: string, displaced = createDisplaced(command.cwd)) {
  return { restore: guardOutputs([command], { scratchDir, displaced }), displaced };
}

/** The copies are inside the project, as with a CORRAL_HOME there. */
function createDisplaced(cwd: string): DisplacedFiles {
  return new DisplacedFiles(join(cwd, 'displaced'), cwd);
}

/** Returns the lines about files, with the contents of each copy in place of its path. */
function readNotice(displaced: DisplacedFiles): readonly string[] {
  const notice = displaced.formatNotice() ?? '';
  const text = notice.replace(/(?<=version: )[^;)]+/g, (path) => `"${readFileSync(path, 'utf8')}"`);
  return text
    .split('\n')
    .slice(1, -1)
    .map((line) => line.trim());
}

it.each([
  [['go', 'test', '-coverprofile', 'old report', '-cpuprofile=new'], {}],
  [['sh', '-c', `pytest --junitxml='old report';ls`], { GOFLAGS: '-coverprofile=new' }],
  [['npm', 'run', 'report', '--', '--outputFile=new'], {}],
])('restores the reports of %j with the variables %j', (words, variables) => {
  const { cwd, scratch } = createRunnerContext(files);
  const { restore } = guard({ words, cwd, env: variables }, scratch);
  for (const name of ['old report', 'new']) writeFileSync(join(cwd, name), 'faulted');

  restore();

  expect(readFileSync(join(cwd, 'old report'), 'utf8')).toBe('old');
  expect(existsSync(join(cwd, 'new'))).toBe(false);
});

const projectFiles = {
  Makefile: [
    'OUT ?= $(CURDIR)/out',
    'test:',
    '\t@bin/ginkgo \\',
    '\t  --junit-report=$(OUT)/junit.xml 2>&1 | tee test.log',
    '\tcd sub && $(GO) test ./... >unit.txt',
    '\tpip freeze | grep pytest >requirements.txt',
    '\t./hack/e2e',
    '\t# go test -coverprofile unused.out',
    'faults:',
    '\tbin/corral try -- $(MAKE) test | tee corral.log',
  ].join('\n'),
  'hack/e2e': '#!/usr/bin/env bash\n./hack/e2e\nnode_modules/.bin/jest -u >>history.log\n',
};

it.each([
  ['out/junit.xml', 'old'],
  ['test.log', 'old'],
  ['sub/unit.txt', 'old'],
  ['src/__snapshots__/a.js.snap', 'old'],
  ['requirements.txt', 'changed'],
  ['history.log', 'changed'],
  ['unused.out', 'changed'],
  ['corral.log', 'changed'],
])('after a run of make, %s has its %s contents', (name, expected) => {
  const { cwd, scratch } = createRunnerContext({ ...projectFiles, [name]: 'old' });
  const { restore } = guard({ words: ['make', 'test'], cwd, env: {} }, scratch);
  writeFileSync(join(cwd, name), 'changed');

  restore();

  expect(readFileSync(join(cwd, name), 'utf8')).toBe(expected);
});

it('restores a file in place', () => {
  const { cwd, scratch } = createRunnerContext({ ...projectFiles, 'test.log': 'old' });
  linkSync(join(cwd, 'test.log'), join(cwd, 'link'));
  const { restore } = guard({ words: ['make', 'test'], cwd, env: {} }, scratch);
  writeFileSync(join(cwd, 'test.log'), 'changed');

  restore();

  expect(readFileSync(join(cwd, 'link'), 'utf8')).toBe('old');
});

it('keeps the displaced version of every file that it restores or removes', () => {
  const old = { 'src/a.snap': 'old', 'src/same.snap': 'same', 'a.snap': 'old', 'typed.out': 'old' };
  const { cwd, scratch } = createRunnerContext({ ...projectFiles, ...old, 'gone.snap': 'old' });
  const env = { GOFLAGS: '-coverprofile=typed.out' };
  const { restore, displaced } = guard({ words: ['make', 'test'], cwd, env }, scratch);
  for (const name of ['src/a.snap', 'a.snap', 'typed.out', 'test.log'])
    writeFileSync(join(cwd, name), `my ${name}`);
  writeFileSync(join(cwd, 'src/same.snap'), 'same');
  rmSync(join(cwd, 'gone.snap'));

  restore();

  rmSync(scratch, { recursive: true });
  expect(readNotice(displaced)).toEqual([
    'restored: a.snap (displaced version: "my a.snap")',
    'restored: gone.snap (it was missing)',
    'restored: src/a.snap (displaced version: "my src/a.snap")',
    'removed: test.log (displaced version: "my test.log")',
    'restored: typed.out (displaced version: "my typed.out")',
  ]);
  const names = readdirSync(join(cwd, 'displaced'), { recursive: true, encoding: 'utf8' });
  expect(names.filter((name) => /\.(snap|log|out)$/.test(name))).toEqual([]);
});

describe('a report that the command names', () => {
  function editReport(text = 'edited') {
    const { cwd, scratch } = createRunnerContext({ 'a/report': 'old' });
    const command = { words: ['pytest', '--junitxml=a/report'], cwd, env: {} };
    const [path, guarded] = [join(cwd, 'a/report'), guard(command, scratch)];
    writeFileSync(path, text);
    return { ...guarded, command, cwd, scratch, path };
  }

  it('gets a copy of its own in each restore and in each search', () => {
    const { restore, displaced, command, scratch, path } = editReport('first');
    restore();
    writeFileSync(path, 'second');
    restore();
    const nextSearch = guard(command, scratch);
    writeFileSync(path, 'third');

    nextSearch.restore();

    expect([displaced, nextSearch.displaced].flatMap(readNotice)).toEqual(
      ['first', 'second', 'third'].map(
        (text) => `restored: a/report (displaced version: "${text}")`,
      ),
    );
  });

  it('stays as it is if the copy fails', () => {
    const { restore, displaced, cwd, path } = editReport();
    writeFileSync(join(cwd, 'displaced'), 'not a directory');

    restore();

    expect(readFileSync(path, 'utf8')).toBe('edited');
    expect(displaced.formatNotice()).toContain(
      'not restored: a/report (cannot keep a copy: EEXIST',
    );
  });

  it('stays as it is if it changes during the copy', () => {
    const { restore, displaced, path } = editReport();
    const keep = displaced.keep.bind(displaced);
    displaced.keep = (...args) => {
      const copy = keep(...args);
      writeFileSync(path, 'edited again');
      return copy;
    };

    restore();

    expect(readFileSync(path, 'utf8')).toBe('edited again');
    expect(readNotice(displaced).join()).toMatch(/^not restored: .*; earlier version: "old"\)$/);
  });
});

it.each([
  [['pytest', '--html', 'old report'], 'old'],
  [['cargo', 'test', '--', '--logfile=old report'], 'old'],
  [['./render', '--html', 'old report'], 'edited'],
  [['./analyze', '--logfile=old report'], 'edited'],
])('restores the file of %j only if a runner writes it', (words, expected) => {
  const { cwd, scratch } = createRunnerContext(files);
  const { restore } = guard({ words, cwd, env: {} }, scratch);
  writeFileSync(join(cwd, 'old report'), 'edited');

  restore();

  expect(readFileSync(join(cwd, 'old report'), 'utf8')).toBe(expected);
});

it.each([
  [['npm', 'test', '--', '-u'], '-u'],
  [['sh', '-c', 'cd web && npx vitest --update'], '--update'],
  [['pytest', '--snapshot-update'], '--snapshot-update'],
])('rejects %j, which updates snapshots', (words, flag) => {
  const { cwd } = createRunnerContext(files);

  expect(() => rejectSnapshotUpdate({ words, cwd, env: {} })).toThrow(`with ${flag}, a run`);
});

it.each([
  [['sh', '-c', 'jest; sort -u log']],
  [['python', '-u', 'a.py']],
  [['npm', 'run', 'loop']],
])('accepts %j', (words) => {
  const { cwd } = createRunnerContext(files);

  expect(() => rejectSnapshotUpdate({ words, cwd, env: {} })).not.toThrow();
});
