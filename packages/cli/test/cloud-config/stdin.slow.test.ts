// Tests `corral cloud-config check` as a subprocess whose stdin is a real pipe.
import { expect, it, onTestFinished } from 'vitest';
import { runAsSubprocess, launcher, createTempHome } from '../run-cli.js';

it('stops reading an endless stdin at the 1 MiB limit, and reports the limit as an error', async () => {
  const command = ['sh', '-c', 'yes 2>/dev/null | "$@"', 'sh', launcher];

  const result = await runAsSubprocess(['cloud-config', 'check', '-'], {
    home: createTempHome(onTestFinished),
    command,
  });

  expect(result).toEqual({
    code: 8,
    stdout: 'stdin:1:1  error: larger than the limit of 1 MiB\n\nstdin is not valid (1 error)\n',
    stderr: '',
  });
});
