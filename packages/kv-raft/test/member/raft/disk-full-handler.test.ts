// Tests that a member with a full disk tries to transfer leadership.
import { RecordingLog } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { DiskFullHandler } from '../../../src/member/raft/disk-full-handler.js';

it('transfers leadership when the disk fills up, and retries only while a write is blocked', async () => {
  const log = new RecordingLog();
  const host = { isSaving: false };
  let reportSpace: (state: 'full' | 'ok') => void = () => undefined;
  const transferResolvers: (() => void)[] = [];
  const disk = new DiskFullHandler({
    storage: { onSpace: (listener) => void (reportSpace = listener) },
    logger: log,
    host,
    transferLeadership: () => new Promise((resolve) => void transferResolvers.push(resolve)),
  });
  const transferCounts: number[] = [];
  const tick = (isSaving: boolean): void => {
    host.isSaving = isSaving;
    disk.tick();
    transferCounts.push(transferResolvers.length);
  };
  const finishTransfer = async (): Promise<void> => {
    transferResolvers.at(-1)?.();
    await new Promise((resolve) => setImmediate(resolve));
  };

  tick(true);
  expect(disk.isFull).toBe(false);
  reportSpace('full');
  expect([disk.isFull, transferResolvers.length]).toEqual([true, 1]);
  tick(true);
  await finishTransfer();
  tick(false);
  tick(true);
  await finishTransfer();
  reportSpace('ok');
  expect(disk.isFull).toBe(false);
  tick(true);

  expect(transferCounts, 'transfers started after each tick').toEqual([0, 1, 1, 2, 2]);
  expect(log.lines.map(({ message }) => message)).toEqual([
    'disk is full: writes are rejected',
    'disk has space again',
  ]);
});
