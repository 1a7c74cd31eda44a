// Runs the repro.sh of a check, with a `corral` that only prints how it was called.
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { findTool } from '@corral/kit';
import { beforeEach, expect, it } from 'vitest';
import { countRuns, writeReproScript } from '../../src/commands/check/repro-script.js';
import { createTempHome } from '../run-cli.js';

let home: string;
const at = (path: string): string => join(home, path);

beforeEach(({ onTestFinished }) => {
  home = realpathSync(createTempHome(onTestFinished));
  for (const dir of ['bin', 'ci/.git', 'ci/db']) mkdirSync(at(dir), { recursive: true });
  writeFileSync(at('ci/db/corral.yaml'), '');
  symlinkSync(findTool('dirname', process.env)!, at('bin/dirname'));
});

function install(dir: string, name = 'corral'): void {
  mkdirSync(at(dir), { recursive: true });
  writeFileSync(at(`${dir}/${name}`), '#!/bin/sh\nprintf "%s\\n" "$PWD" "$0" "$@"', {
    mode: 0o755,
  });
}

function save(dir: string): void {
  mkdirSync(at(dir), { recursive: true });
  writeReproScript(at(dir), {
    workingDir: at('ci/db'),
    command: "corral check run --client 'node a.js'",
    schedulePath: 'schedule.json',
    reliability: { failures: 2, reruns: 3 },
  });
}

function run(dir: string, cwd = '') {
  const env = { PATH: `${at('bin')}:${at('_npx/1/node_modules/.bin')}` };
  const result = spawnSync(at(`${dir}/repro.sh`), ['--quiet'], {
    cwd: at(cwd),
    env,
    encoding: 'utf8',
  });
  return { ...result, lines: result.stdout.trim().split('\n') };
}

it("replays the schedule in a renamed project, and prefers that project's corral", () => {
  const project = "it's $renamed";
  install('bin');
  install('ci/node_modules/.bin');
  save('ci/db/out');
  renameSync(at('ci'), at(project));

  const { lines, stderr } = run(`${project}/db/out`);

  expect(stderr).toContain('failed in 2 of 3 reruns');
  expect(lines).toEqual([
    at(`${project}/db`),
    at(`${project}/node_modules/.bin/corral`),
    ...'check,run,--client,node a.js,--schedule'.split(','),
    at(`${project}/db/out/schedule.json`),
    '--quiet',
  ]);
});

it.each([
  ['ci/db/out', 'laptop', 'laptop/db'],
  ['artifacts', 'laptop/db', 'laptop/db'],
  ['artifacts', '', 'ci/db'],
])('finds the project if %s was downloaded, and is run in "%s"', (out, cwd, project) => {
  install('bin');
  save(out);
  renameSync(at(out), at('download'));
  cpSync(at('ci'), at('laptop'), { recursive: true });

  expect(run('download', cwd).lines.slice(0, 2)).toEqual([at(project), at('bin/corral')]);
});

it('says where to run it if it finds no project', () => {
  save('artifacts');
  rmSync(at('ci'), { recursive: true });

  expect(run('artifacts')).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('cannot find corral.yaml') as string,
  });
});

it("uses neither npx nor a corral in npx's cache", () => {
  install('bin', 'npx');
  install('_npx/1/node_modules/.bin');
  save('artifacts');

  expect(run('artifacts')).toMatchObject({ status: 127, stdout: '' });
});

it.each([
  [3, 3, 3],
  [2, 3, 5],
  [1, 3, 8],
  [0, 0, 8],
])('after %i failures in %i reruns, makes %i runs', (failures, reruns, runs) => {
  expect(countRuns({ failures, reruns })).toBe(runs);
});
