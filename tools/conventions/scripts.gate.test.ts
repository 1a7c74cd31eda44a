// Checks shell scripts with shellcheck and Perl scripts with `perl -c`, except those in unchecked-scripts.txt.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';

const root = join(import.meta.dirname, '../..');
const listArgs = ['ls-files', '-z', '--cached', '--others', '--exclude-standard', ':!*.ts'];
const files = execFileSync('git', listArgs, { cwd: root, encoding: 'utf8' })
  .split('\0')
  .filter((path) => statSync(join(root, path), { throwIfNoEntry: false })?.isFile());
const uncheckedScripts: readonly string[] =
  readFileSync(join(import.meta.dirname, 'unchecked-scripts.txt'), 'utf8').match(/^[^#\n].*/gm) ??
  [];

it('exempts only scripts that exist', () => {
  expect(uncheckedScripts.filter((path) => !files.includes(path))).toEqual([]);
});

describe.each([
  {
    program: 'shellcheck',
    flag: '--external-sources',
    extension: /\.(ba)?sh$/,
    shebang: /^#!.*\b(ba|da)?sh\b/,
    brokenScripts: { 'a.sh': 'if', b: '#!/usr/bin/env bash\nrm $1\n', c: '#!/bin/sh\nrm $1\n' },
  },
  {
    program: 'perl',
    flag: '-c',
    extension: /\.p[lm]$/,
    shebang: /^#!.*\bperl\b/,
    brokenScripts: { 'a.pl': 'if (', b: '#!/usr/bin/perl\nuse strict; $undeclared = 1;\n' },
  },
])('$program', ({ program, flag, extension, shebang, brokenScripts }) => {
  beforeEach(({ skip }) => {
    skip(
      spawnSync(program, ['--version']).status !== 0,
      `scripts are not checked with ${program}: it is not installed`,
    );
  });

  /** Returns the checker's output for each script among `paths` that it rejects. */
  function findProblems(dir: string, paths: readonly string[]): readonly string[] {
    return paths
      .filter(
        (path) => extension.test(path) || shebang.test(readFileSync(join(dir, path), 'latin1')),
      )
      .map((path) => spawnSync(program, [flag, path], { cwd: dir, encoding: 'utf8' }))
      .filter(({ status }) => status !== 0)
      .map(({ stdout, stderr }) => stdout + stderr);
  }

  it("accepts the repository's scripts", () => {
    expect(
      findProblems(
        root,
        files.filter((path) => !uncheckedScripts.includes(path)),
      ),
    ).toEqual([]);
  });

  it.each(Object.entries(brokenScripts))('rejects the broken script %s', (name, text) => {
    const dir = mkdtempSync(join(tmpdir(), 'corral-scripts-'));
    onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
    writeFileSync(join(dir, name), text);

    expect(findProblems(dir, [name])).toEqual([expect.stringContaining(`${name} line`)]);
  });
});
