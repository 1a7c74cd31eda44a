// Tests that each command reports the required Node version on an old Node, instead of failing with
// a syntax error. Also tests that `corral` reports when Node is missing.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { programNamesIn } from '@corral/kit/builtin-programs';
import { expect, it } from 'vitest';
import { runOnOldNodeVersions } from './support/old-node-versions.js';
import { createTempDir } from './support/distributions.js';

const binDir = join(import.meta.dirname, '../../../node_modules/.bin');

// These commands change nothing, even if the version check fails to stop them.
it.each([
  ...['up --dry-run', 'status', 'down', '--help'].map((args) => `corral ${args}`),
  ...programNamesIn('everywhere', 'installation').map((name) => `${name} --version`),
])('`%s` reports the required Node version when run on an older one', async (commandLine) => {
  const [name = '', ...args] = commandLine.split(' ');

  const results = await runOnOldNodeVersions(join(binDir, name), args);

  for (const { code, stdout, stderr, expectedStderr } of results) {
    expect({ code, stdout, stderr }).toEqual({
      code: name === 'corral' ? 5 : 1,
      stdout: '',
      stderr: expectedStderr,
    });
  }
});

it('`corral` reports that Node is not on PATH', async () => {
  await using emptyDir = await createTempDir();

  const { status, stderr } = spawnSync('/bin/sh', [join(binDir, 'corral'), 'status'], {
    env: { PATH: emptyDir.path },
    encoding: 'utf8',
  });

  expect({ status, stderr }).toEqual({
    status: 127,
    stderr:
      'Corral needs Node 26 or later, but node was not found on PATH. Install Node, or add its directory to PATH\n',
  });
});
