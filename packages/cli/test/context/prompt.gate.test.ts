// Tests how the user can leave a prompt in a real terminal.
import { existsSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { hasPtySupport, runInPty } from '../pty.js';
import { createTempHome } from '../run-cli.js';
import { writeStoppedCluster } from '../stopped-cluster.js';

describe.skipIf(!hasPtySupport)('a confirmation prompt', () => {
  it.each([
    ['Ctrl-C', 130, '\x03'],
    ['Ctrl-D', 130, '\x04'],
    ['"n"', 1, 'n\r'],
  ])('keeps the cluster after %s, and exits with %i', async (_name, exitCode, keys) => {
    const home = createTempHome(onTestFinished);
    const clusterDir = writeStoppedCluster(home, 'a');
    const terminal = runInPty(['up', 'a', '--recreate'], { home, onCleanup: onTestFinished });
    await terminal.waitForOutput(/y\/N/);

    terminal.type(keys);

    expect(await terminal.waitForExit()).toBe(exitCode);
    expect(existsSync(clusterDir)).toBe(true);
  });
});
