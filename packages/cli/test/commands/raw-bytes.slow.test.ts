// Tests that arguments with invalid UTF-8 reach the programs that Corral runs. A shell supplies the
// bytes, because Node cannot pass them.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runAsSubprocess, runInProcess, launcher, createTempHome } from '../run-cli.js';

const home = createTempHome(afterAll);

beforeAll(async () => {
  const { code, stderr } = await runInProcess(['up', 'b', '--central', '1', '--enable-v3'], {
    home,
  });
  expect(code, stderr).toBe(0);
});
afterAll(async () => {
  await runInProcess(['down', '--all'], { home });
});

it.each([
  ['etcdctl', 'put'],
  ['exec n1 --', 'etcdctl put'],
])('preserves the raw bytes of a value through `corral %s`', async (subcommand, put) => {
  const byte = '$(printf "\\377")';
  const script = `'${launcher}' ${subcommand} ${put} k "${byte}ü" && '${launcher}' etcdctl get k -w json`;
  const environment = { ETCDCTL_API: '3', ETCDCTL_COMMAND_TIMEOUT: '60s' };
  const { stdout, stderr } = await runAsSubprocess([script], {
    home,
    environment,
    command: ['sh', '-c'],
  });

  expect(stdout, stderr).toContain(
    `"value":"${Buffer.from([0xff, ...Buffer.from('ü')]).toString('base64')}`,
  );
});
