// Tests which units of a container node stop before etcd does.
import { expect, it, vi } from 'vitest';
import { stopUnitsExcept } from '../../../../src/nodes/docker/exec/partial-shutdown.js';

it('spares the direct and indirect dependencies of the kept unit', async () => {
  const stdout = [
    'Id=etcd\nAfter=data',
    'Id=data\nRequires=disk',
    'Id=disk',
    'Id=fleet\nAfter=etcd',
  ]
    .map((properties) => `${properties}\nConflicts=shutdown.target\n`)
    .join('\n');
  const exec = vi.fn((_args: readonly string[]) =>
    Promise.resolve({ code: 0, stdout, stderr: '' }),
  );

  await stopUnitsExcept('etcd', exec);

  expect(exec.mock.lastCall?.[0].slice(-2)).toEqual(['sh', 'fleet']);
});
