import { existsSync, linkSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { guardOutputs, rejectSnapshotUpdate } from '../../src/execution/output-guard.js';
import { createRunnerContext } from '../runners/runner-context.js';

const scripts = {
  test: 'npm run unit --',
  unit: 'jest',
  loop: 'npm run loop',
  report: 'jest --outputFile "old report" | tee log',
};
const files = { 'package.json': JSON.stringify({ scripts }), 'old report': 'old' };

it.each([
  [['go', 'test', '-coverprofile', 'old report', '-cpuprofile=new'], {}],
  [['sh', '-c', `pytest --junitxml='old report';ls`], { GOFLAGS: '-coverprofile=new' }],
  [['npm', 'run', 'report', '--', '--outputFile=new'], {}],
])('restores the reports of %j with the variables %j', (words, variables) => {
  const { cwd, scratch } = createRunnerContext(files);
  const restore = guardOutputs([{ words, cwd, env: variables }], scratch);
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
  const restore = guardOutputs([{ words: ['make', 'test'], cwd, env: {} }], scratch);
  writeFileSync(join(cwd, name), 'changed');

  restore();

  expect(readFileSync(join(cwd, name), 'utf8')).toBe(expected);
});

it('restores a file in place', () => {
  const { cwd, scratch } = createRunnerContext({ ...projectFiles, 'test.log': 'old' });
  linkSync(join(cwd, 'test.log'), join(cwd, 'link'));
  const restore = guardOutputs([{ words: ['make', 'test'], cwd, env: {} }], scratch);
  writeFileSync(join(cwd, 'test.log'), 'changed');

  restore();

  expect(readFileSync(join(cwd, 'link'), 'utf8')).toBe('old');
});

it('names the files that only a script has led to, and keeps their displaced versions', () => {
  const old = { 'src/a.snap': 'old', 'src/same.snap': 'new', 'typed.out': 'old' };
  const { cwd, scratch } = createRunnerContext({ ...projectFiles, ...old });
  const env = { GOFLAGS: '-coverprofile=typed.out' };
  const restore = guardOutputs([{ words: ['make', 'test'], cwd, env }], scratch);
  for (const name of [...Object.keys(old), 'test.log']) writeFileSync(join(cwd, name), 'new');

  const notice = restore() ?? '';

  expect(notice).toContain('\n  restored: src/a.snap\n  removed: test.log\n');
  const [, dir = ''] = /displaced versions: (.*)/.exec(notice) ?? [];
  rmSync(scratch, { recursive: true });
  for (const name of ['src/a.snap', 'test.log'])
    expect(readFileSync(join(dir, name), 'utf8')).toBe('new');
});

it.each([
  [['pytest', '--html', 'old report'], 'old'],
  [['cargo', 'test', '--', '--logfile=old report'], 'old'],
  [['./render', '--html', 'old report'], 'edited'],
  [['./analyze', '--logfile=old report'], 'edited'],
])('restores the file of %j only if a runner writes it', (words, expected) => {
  const { cwd, scratch } = createRunnerContext(files);
  const restore = guardOutputs([{ words, cwd, env: {} }], scratch);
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
