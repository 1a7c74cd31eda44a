// Runs the repro.sh of a check, with a `corral` that only prints how it was called.
import { execFileSync } from 'node:child_process';
import { mkdirSync, realpathSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findTool } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { writeReproScript } from '../../src/commands/check/replay.js';
import { createTempHome } from '../run-cli.js';

it.each([
  ['on PATH', 'bin'],
  ['installed only in the project', 'project/node_modules/.bin'],
])('replays the schedule in a renamed project if corral is %s', (_, binDir) => {
  const home = realpathSync(createTempHome(onTestFinished));
  for (const dir of ['bin', binDir, 'project/out']) mkdirSync(join(home, dir), { recursive: true });
  // The script gets its own PATH, because npm adds the real `corral` to that of the tests.
  for (const name of ['node', 'npx', 'sh', 'dirname']) {
    symlinkSync(findTool(name, process.env)!, join(home, 'bin', name));
  }
  writeFileSync(join(home, binDir, 'corral'), '#!/bin/sh\nprintf "%s\\n" "$PWD" "$@"', {
    mode: 0o755,
  });
  const command = "corral check run --client 'node a.js'";
  writeReproScript(join(home, 'project/out'), join(home, 'project'), command, 'schedule.json');
  const project = join(home, "it's $renamed");
  renameSync(join(home, 'project'), project);

  const stdout = execFileSync(join(project, 'out/repro.sh'), ['--quiet'], {
    env: {
      PATH: join(home, 'bin'),
      HOME: home,
      npm_config_offline: 'true',
      npm_config_update_notifier: 'false',
    },
    encoding: 'utf8',
  });

  const [cwd, ...args] = stdout.trim().split('\n');
  const schedule = join(project, 'out/schedule.json');
  expect(cwd).toBe(project);
  expect(args).toEqual([
    'check',
    'run',
    '--client',
    'node a.js',
    '--schedule',
    schedule,
    '--quiet',
  ]);
});
