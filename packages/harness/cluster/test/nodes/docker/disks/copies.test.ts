// Tests how the tool `copies` of docker/node merges the host's edits into a container's copy of a bind mount.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createTempDir } from '../../../support/temp-dir.js';

const tool = join(import.meta.dirname, '../../../../../../../docker/node/usr/lib/corral/copies');

function createCopy() {
  const dir = createTempDir();
  // A real sync would wait for the writes of all other tests.
  writeFileSync(join(dir, 'sync'), '#!/bin/sh\n', { mode: 0o755 });
  const env = { PATH: `${dir}:${process.env['PATH']}` };
  const sh = (script: string): string =>
    execFileSync('sh', ['-ec', script, tool], { cwd: dir, env, encoding: 'utf8' });
  sh(`mkdir -p host/dir disk outside; echo old >host/a; echo old >host/dir/b
    "$0" create host disk/copy`);
  return {
    sh,
    run: (command: string) => sh(`"$0" ${command} host disk/copy`).split('\0').slice(0, -1),
    list: (top: string) =>
      sh(`cd ${top}; find . | sort; grep -r . . | sort; find . -type f -perm -u+x`),
  };
}

it.each([
  'echo new >a',
  'echo new >c; mkdir -p d/e; echo new >"d/e/f g"',
  'rm -r a dir',
  'mv dir renamed',
  'chmod +x a',
  'rm -r a dir; mkdir a; echo new >a/b; echo new >dir',
  'rm a; ln -s dir/b a',
])('applies the edit "%s" once', (edit) => {
  const { sh, run, list } = createCopy();
  sh(`cd host; ${edit}`);
  const before = list('disk/copy');

  expect(run('compare')).toContainEqual(expect.stringMatching(/^edit host\//));
  expect(list('disk/copy')).toBe(before);
  run('update');

  expect(list('disk/copy')).toBe(list('host'));
  expect(run('compare')).toEqual([]);
});

it.each([
  ['echo mine >a', 'touch a', 'cat a', 'mine\n'],
  ['echo mine >a', 'echo new >dir/b', 'cat a dir/b', 'mine\nnew\n'],
  ['echo same >a', 'echo same >a', 'cat a', 'same\n'],
  ['touch a; chmod 600 a', 'echo new >a', 'cat a; find a -perm 600', 'new\na\n'],
  ['rm a', 'echo new >c', 'ls', 'c\ndir\n'],
  ['echo mine >dir/c', 'rm -r dir', 'ls dir', 'c\n'],
])('keeps the container\'s "%s" beside the host\'s "%s"', (write, edit, query, expected) => {
  const { sh, run } = createCopy();
  sh(`(cd disk/copy; ${write}); cd host; ${edit}`);

  expect(run('update').join()).not.toContain('conflict');

  expect(sh(`cd disk/copy; ${query}`)).toBe(expected);
});

it.each([
  ['echo mine >a', 'echo new >a', 'a'],
  ['echo mine >a', 'rm a', 'a'],
  ['rm a', 'echo new >a', 'a'],
  ['echo mine >c', 'echo new >c', 'c'],
  ['echo mine >dir/c', 'rm -r dir; echo new >dir', 'dir'],
  ['rm -r dir; ln -s ../../outside dir', 'echo new >dir/c', 'dir/c'],
])('changes nothing if the container\'s "%s" conflicts with "%s"', (write, edit, file) => {
  const { sh, run, list } = createCopy();
  sh(`(cd disk/copy; ${write}); cd host; ${edit}; echo new >other`);
  const listAll = () => ['host', 'disk/copy', 'outside'].map(list);
  const before = listAll();

  expect(run('update').filter((line) => line.startsWith('conflict'))).toEqual([
    `conflict host/${file}`,
  ]);

  expect(listAll()).toEqual(before);
});

it('has no conflict once the edit is undone', () => {
  const { sh, run } = createCopy();

  sh('echo mine >disk/copy/a; echo new >host/a; echo old >host/a');

  expect(run('compare')).toEqual([]);
});

it('overwrites a single file in place, because a running container may have mounted it', () => {
  const { sh } = createCopy();
  sh('"$0" create host/a disk/file; ln disk/file mounted; echo new >host/a');

  sh('"$0" update host/a disk/file');

  expect(sh('cat mounted')).toBe('new\n');
});
