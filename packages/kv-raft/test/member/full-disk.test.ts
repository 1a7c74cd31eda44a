// Tests that a member with a full disk tries to transfer leadership.
import { RecordingLog } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { FullDisk } from '../../src/member/full-disk.js';

it('transfers leadership when the disk fills up, and retries only while a save is blocked', async () => {
  const log = new RecordingLog();
  const host = { isSaving: false };
  let tell: (state: 'full' | 'ok') => void = () => undefined;
  const ends: (() => void)[] = [];
  const disk = new FullDisk({
    storage: { onSpace: (listener) => void (tell = listener) },
    logger: log,
    host,
    leadElsewhere: () => new Promise((resolve) => void ends.push(resolve)),
  });
  const asked: number[] = [];
  const tick = (isSaving: boolean): void => {
    host.isSaving = isSaving;
    disk.tick();
    asked.push(ends.length);
  };
  const end = async (): Promise<void> => {
    ends.at(-1)?.();
    await new Promise((resolve) => setImmediate(resolve));
  };

  tick(true);
  expect(disk.isFull).toBe(false);
  tell('full');
  expect([disk.isFull, ends.length]).toEqual([true, 1]);
  tick(true);
  await end();
  tick(false);
  tick(true);
  await end();
  tell('ok');
  expect(disk.isFull).toBe(false);
  tick(true);

  expect(asked, 'transfers started after each tick').toEqual([0, 1, 1, 2, 2]);
  expect(log.lines.map(({ message }) => message)).toEqual([
    'disk is full: writes are refused',
    'disk has space again',
  ]);
});
