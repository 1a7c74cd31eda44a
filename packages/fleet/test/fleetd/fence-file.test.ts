import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RecordingLog } from '@corral/kit/testing';
import { beforeEach, expect, it } from 'vitest';
import { FenceFile } from '../../src/fleetd/fence-file.js';
import { newFolder } from '../support/folder.js';

let folder: string;
let uptimeMs: number;
let log: RecordingLog;

beforeEach(() => {
  folder = newFolder();
  uptimeMs = 100_000;
  log = new RecordingLog();
});

const open = (path = 'run/fence'): FenceFile =>
  new FenceFile({ path: join(folder, path), uptimeMs: () => uptimeMs, logger: log });

it('lets the next daemon continue the countdown', () => {
  expect(open().ageMs()).toBeUndefined();
  open().keep(2_000);
  uptimeMs += 5_000;

  expect(open().ageMs()).toBe(7_000);
});

it('ignores a time from an earlier boot, and invalid contents', () => {
  open().keep(0);
  uptimeMs = 50;
  expect(open().ageMs()).toBeUndefined();

  writeFileSync(join(folder, 'run/fence'), 'x');
  expect(open().ageMs()).toBeUndefined();
});

it('logs a write failure only once', () => {
  writeFileSync(join(folder, 'file'), '');
  const fence = open('file/fence');

  fence.keep(0);
  fence.keep(0);

  expect(log.lines.map(({ message }) => message)).toEqual([
    'cannot update the fence file; the next fleetd will not know when to stop units',
  ]);
});
