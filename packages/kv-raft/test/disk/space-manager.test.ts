// Tests when `SpaceManager` stops reporting the disk as full.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { ReserveFile } from '../../src/disk/reserve.js';
import { SpaceManager } from '../../src/disk/space-manager.js';
import { MemoryDisk, systemError } from '../support/disk/memory-disk.js';

function createSpaceManager(disk: MemoryDisk): {
  space: SpaceManager;
  clock: ManualClock;
  states: string[];
} {
  const [clock, states] = [new ManualClock(), [] as string[]];
  const onSpace = (state: string): void => void states.push(state);
  return {
    space: new SpaceManager({ clock, reserve: new ReserveFile(disk, '/', 4096), onSpace }),
    clock,
    states,
  };
}

const failWithFullDisk = (): Promise<never> =>
  Promise.reject(systemError('ENOSPC', { kind: 'write', path: '/log' }));

it('keeps reporting a full disk until the reserve file is refilled', async () => {
  const disk = new MemoryDisk();
  const { space, states } = createSpaceManager(disk);
  await expect(space.run('fail', failWithFullDisk)).rejects.toMatchObject({
    code: 'E_NO_SPACE',
  });
  disk.failWith('ENOSPC', ({ kind }) => kind === 'write');

  await space.checkSpace();
  const statesBefore = [...states];
  disk.intercept = () => undefined;
  await space.checkSpace();

  expect([statesBefore, states]).toEqual([['full'], ['full', 'ok']]);
});

it('does not refill the reserve while a write is waiting for space', async () => {
  const disk = new MemoryDisk();
  const { space, clock } = createSpaceManager(disk);
  await space.checkSpace();
  let write = failWithFullDisk as () => Promise<string>;
  const pendingWrite = space.run('wait', () => write());
  await clock.advance(1_000);

  await space.checkSpace();
  expect(disk.operations).toEqual([]);

  write = () => Promise.resolve('written');
  await clock.advance(1_000);
  expect(await pendingWrite).toBe('written');
  await space.checkSpace();
  expect(disk.has('/reserve')).toBe(true);
});
