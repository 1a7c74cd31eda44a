import { spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, launcher, runAsSubprocess } from '../run-cli.js';

const mountNoexec = ['-rm', 'sh', '-c', 'mount -t tmpfs -o noexec none "$0" && exec "$@"'];
const canMount = spawnSync('unshare', [...mountNoexec, '/tmp', 'true']).status === 0;
if (!canMount) reportNotTested('a noexec TMPDIR: this user cannot create a mount namespace');

it('rejects a missing TMPDIR', async () => {
  const home = createTempHome(onTestFinished);
  const environment = { TMPDIR: join(home, 'missing') };

  const { code, stderr } = await runAsSubprocess(['try', '--', 'true'], { home, environment });

  expect(code).toBe(5);
  expect(stderr).toContain('set TMPDIR to an existing directory');
});

it.runIf(canMount)('puts temporary files under CORRAL_HOME if TMPDIR is noexec', async () => {
  const home = createTempHome(onTestFinished);
  const tempDir = join(home, 'noexec');
  mkdirSync(tempDir);
  const list = 'ls "$CORRAL_HOME/tmp" >&2; exit 1';

  const { stderr } = await runAsSubprocess(
    ['try', '--central', '1', '--list', list, '--', 'true', '{test}'],
    {
      home,
      environment: { TMPDIR: tempDir },
      command: ['unshare', ...mountNoexec, tempDir, launcher],
    },
  );

  expect(stderr).toContain('corral-work.');
});

it.runIf(canMount)('rejects a noexec TMPDIR if CORRAL_HOME is noexec too', async () => {
  const home = createTempHome(onTestFinished);

  const { code, stderr } = await runAsSubprocess(['try', '--', 'true'], {
    home,
    environment: { TMPDIR: home },
    command: ['unshare', ...mountNoexec, home, launcher],
  });

  expect(code).toBe(5);
  expect(stderr).toContain(
    'set TMPDIR or CORRAL_HOME to a directory on a file system without noexec',
  );
});
