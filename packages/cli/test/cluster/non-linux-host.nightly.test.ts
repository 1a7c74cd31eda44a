// Tests container nodes on a simulated non-Linux host, which has no /proc and no ldd.
import { findContainerSkipReason, useNodeImage } from '@corral/cluster/testing';
import { reportNotTested } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { runAsSubprocess, launcher, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

const skipReason =
  (await findContainerSkipReason()) ?? (process.getuid?.() === 0 ? '' : 'this needs root');
if (skipReason !== '') reportNotTested(`cannot simulate a host without /proc: ${skipReason}`);

/** Hides /proc and ldd in a private mount namespace, which the daemon inherits. */
const hideLinuxScript = [
  'mount -t tmpfs none /proc',
  'for tool in /usr/bin/ldd /bin/ldd; do mount --bind /dev/null "$tool"; done',
  'exec "$@"',
].join(' && ');

useNodeImage();

it.runIf(skipReason === '')(
  'boots, kills, heals and removes a container node on a host without /proc',
  async () => {
    const home = createTempHome(onTestFinished);
    const name = `bare-${process.pid}`;
    const command = ['unshare', '-m', 'sh', '-c', hideLinuxScript, 'sh', launcher];
    const corral = (...args: readonly string[]): Promise<RunResult> =>
      runAsSubprocess([...args, '-n', name], { home, command });

    const up = await corral('up', '--runtime', 'docker', '--central', '1', '--workers', '0');
    const set = await corral('exec', 'n1', '--', 'etcdctl', 'set', '/a', 'b');
    const killed = await corral('fault', 'kill', 'n1');
    const healed = await corral('fault', 'heal', '--all');
    const ready = await corral('wait', '--for', 'ready');
    const down = await corral('down');

    for (const result of [up, set, killed, healed, ready, down])
      expect(result.code, result.stderr).toBe(0);
    expect(set.stdout).toBe('b\n');
    expect(down.stdout).toContain('nothing left behind');
  },
  120_000,
);
