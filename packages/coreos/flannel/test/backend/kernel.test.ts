import { expect, it } from 'vitest';
import { syncKernel } from '../../src/backend/kernel.js';
import { runProgram } from '../../src/backend/run-program.js';
import type { ProgramRunner } from '../../src/backend/run-program.js';
import { FlannelError } from '../../src/errors.js';

const desired = {
  entries: ['route 10.1.2.0/24 via 10.9.0.2 dev eth0', 'route 10.1.3.0/24 via 10.0.0.3 dev eth0'],
};

it('runs all commands even if one fails, and reports the failure with advice', async () => {
  const commands: (readonly string[])[] = [];
  const run: ProgramRunner = async (argv, input = []) => {
    if (argv.includes('-json')) return Promise.resolve('[]\n[]\n[]\n');
    commands.push([...argv, ...input]);
    return Promise.reject(
      new FlannelError('E_PROGRAM', 'Error: Nexthop has invalid gateway.\nCommand failed -:1'),
    );
  };

  await expect(syncKernel(run, () => desired)).rejects.toThrow(
    expect.objectContaining({
      code: 'E_PROGRAM',
      message:
        'ip route replace 10.1.2.0/24 via 10.9.0.2 dev eth0 proto 168: Error: Nexthop has invalid gateway. ' +
        '(host-gw needs all nodes in one network without routers: use vxlan)',
    }),
  );
  expect(commands).toEqual([
    [
      'ip',
      '-force',
      '-batch',
      '-',
      'route replace 10.1.2.0/24 via 10.9.0.2 dev eth0 proto 168',
      'route replace 10.1.3.0/24 via 10.0.0.3 dev eth0 proto 168',
    ],
  ]);
});

it("runProgram returns a program's output, or throws if it fails or is missing", async () => {
  expect(await runProgram(['cat'], ['a', 'b'])).toBe('a\nb\n');
  await expect(runProgram(['sh', '-c', 'echo no >&2; exit 2'])).rejects.toThrow(
    expect.objectContaining({ code: 'E_PROGRAM', message: 'no' }),
  );
  await expect(runProgram(['no-such-program'])).rejects.toThrow(
    expect.objectContaining({
      code: 'E_NO_PROGRAM',
      message: 'no-such-program was not found. Install no-such-program',
    }),
  );
});
