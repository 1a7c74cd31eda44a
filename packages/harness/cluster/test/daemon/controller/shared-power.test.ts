// Tests which nodes a power loss takes down with its target.
import { expect, it } from 'vitest';
import { widenPowerLoss } from '../../../src/daemon/controller/shared-power.js';

it.for([
  ['running', 'db,backup'],
  ['paused', 'db,backup'],
  ['stopped', 'db'],
])('with a %s node that shares a written volume, hits %s', async ([backupState, expected]) => {
  const compose = { sharedVolumes: { '/data': 'data' }, sharedDiskPaths: { '/data': '/mnt/data' } };
  const handles = Object.entries({ db: 'running', backup: backupState }).map(([name, state]) => ({
    plan: { name, compose },
    inspect: () => Promise.resolve({ state }),
    machine: { listWritten: (paths: readonly string[]) => Promise.resolve(paths) },
  }));
  const nodes = {
    list: () => handles,
    getHandle: (name: string) => handles.find(({ plan }) => plan.name === name),
  };

  expect(await widenPowerLoss({ kind: 'power-loss', node: 'db' }, nodes as never)).toEqual({
    kind: 'power-loss',
    node: expected,
  });
});
