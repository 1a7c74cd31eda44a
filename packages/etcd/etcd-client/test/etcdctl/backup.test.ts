// Tests the arguments that `backup` passes to the `etcd2` executable, and how it handles the result.
import { expect, it } from 'vitest';
import { runCorralV2 } from '../support/etcdctl.js';

const unreachableUrl = 'http://127.0.0.1:1';

it.each<[readonly string[], readonly string[]]>([
  [
    ['--data-dir', '/d', '--backup-dir=/b'],
    ['--data-dir=/d', '--backup-dir=/b'],
  ],
  [
    ['-backup-wal-dir', '/x', '--data-dir', '-d', '-wal-dir', '/w', '-backup-dir', '/b'],
    ['--data-dir=-d', '--wal-dir=/w', '--backup-dir=/b', '--backup-wal-dir=/x'],
  ],
])('delegates backup %j to etcd2 without contacting a member', async (args, expected) => {
  const invocations: unknown[] = [];

  const result = await runCorralV2(['backup', ...args], {
    endpoints: unreachableUrl,
    runProgram: (program, options) => {
      invocations.push([program, options]);
      return Promise.resolve(0);
    },
  });

  expect(invocations).toEqual([[['etcd2', 'backup', ...expected], {}]]);
  expect(result).toEqual({ stdout: '', stderr: '', code: 0 });
});

it('exits with 1 when etcd2 fails', async () => {
  const result = await runCorralV2(['backup'], { runProgram: () => Promise.resolve(2) });

  expect(result).toEqual({ stdout: '', stderr: '', code: 1 });
});

it('reports that etcd2 is missing', async () => {
  const result = await runCorralV2(['backup'], {
    runProgram: () => Promise.reject(new Error('spawn etcd2 ENOENT')),
  });

  expect(result).toEqual({
    stdout: '',
    stderr:
      'cannot back up: this requires the program etcd2, which cannot be started: spawn etcd2 ' +
      'ENOENT. Put etcd2 on PATH\n',
    code: 1,
  });
});
