// Tests the launchers and the npm scripts under the restrictions of macOS.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { imitationSkipReason, runOnMacOs } from '../../../support/macos/index.js';

const launcher = join(import.meta.dirname, '../../../../packages/cli/bin/corral');

describe.skipIf(imitationSkipReason !== undefined)('on macOS', () => {
  it('the packaged commands start through symlinks', async () => {
    const result = await runOnMacOs(`
      mkdir "$HOME/my bin"
      for name in corral etcd etcdctl fleetctl; do
        ln -s "$PWD/dist/bin/$name" "$HOME/my bin"
        "$HOME/my bin/$name" --version
      done`);

    expect(result).toMatchObject({ code: 0, stderr: '' });
  });

  // The imitation hides /proc only from Node, so this test hides it from the shell itself.
  it.each([
    ['ignored', "trap '' HUP"],
    ['default', 'true'],
  ])('the launcher detects the %s SIGHUP without /proc', (expected, trap) => {
    const script = `
      mount -t tmpfs none /run
      mount -t tmpfs none /proc
      printf '#!/bin/sh\\necho "\${CORRAL_HANGUP-default}"' >/run/node
      chmod +x /run/node
      ${trap}
      PATH=/run:$PATH bash --posix "$0"`;
    const args = ['--map-root-user', '--mount', 'sh', '-ec', script, launcher];

    const { stdout, stderr } = spawnSync('unshare', args, { encoding: 'utf8' });

    expect({ stdout, stderr }).toEqual({ stdout: `${expected}\n`, stderr: '' });
  });

  it('`npm run release` names the alternatives before it builds anything', async () => {
    const { code, stdout, stderr } = await runOnMacOs('npm run --silent release');

    expect({ code, stdout }).toEqual({ code: 5, stdout: '' });
    expect(stderr).toMatch(/needs Linux.*dev container/);
  });
});
