// Tests flag values of the wrong type and flags that are given together with their environment
// variables.
import { withMarkerVariables } from '@corral/kit';
import { expect, it } from 'vitest';
import { Flags } from '../../../src/etcdctl3/cli/flags.js';
import { runCorralV3 } from '../../support/etcdctl.js';

const unreachableUrl = 'http://127.0.0.1:1';
const getArgs = ['--endpoints', unreachableUrl, '--command-timeout=10ms', 'get', 'a'];
const conflict = 'conflicting environment variable "ETCDCTL_ENDPOINTS" is shadowed';

it('throws an error with exit code 1 for a flag value of the wrong type', () => {
  const flags = new Flags([
    { name: 'limit', kind: 'int', defaultValue: '0', usage: 'maximum number of keys' },
  ]);

  expect(() => flags.set('limit', 'many')).toThrow(
    expect.objectContaining({
      code: 'E_ETCDCTL3_EXIT',
      exitCode: 1,
      message: expect.stringContaining('"many" for "--limit"') as string,
    }) as Error,
  );
});

it('rejects a flag whose environment variable is also set, even if it is empty', async () => {
  for (const endpoints of [unreachableUrl, '']) {
    const { code, stderr } = await runCorralV3(getArgs, { endpoints });

    expect(code).toBe(1);
    expect(stderr).toContain(conflict);
  }
});

it('lets a flag override an environment variable only if Corral set its value', async () => {
  const environment = withMarkerVariables({ ETCDCTL_ENDPOINTS: 'http://127.0.0.1:2' });

  expect((await runCorralV3(getArgs, { environment })).stderr).not.toContain(conflict);
  const changed = { ...environment, ETCDCTL_ENDPOINTS: unreachableUrl };
  expect((await runCorralV3(getArgs, { environment: changed })).stderr).toContain(conflict);
});

it('ignores a flag that conflicts with the environment if the command needs no server', async () => {
  const { code } = await runCorralV3(['version', '--endpoints', unreachableUrl], {
    endpoints: unreachableUrl,
  });

  expect(code).toBe(0);
});
