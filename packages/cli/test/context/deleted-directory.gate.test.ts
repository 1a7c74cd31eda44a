// Tests the CLI in a working directory that has been deleted.
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, launcher, runAsSubprocess } from '../run-cli.js';

it('says that the working directory has been deleted', async () => {
  const home = createTempHome(onTestFinished);
  const script = 'cd "$CORRAL_HOME" && mkdir cwd && cd cwd && rmdir ../cwd && exec "$@"';

  const { code, stderr } = await runAsSubprocess(['ls'], {
    home,
    command: ['/bin/sh', '-c', script, 'sh', launcher],
  });

  expect(stderr).toContain('corral: the working directory has been deleted');
  expect(code).toBe(2);
});
