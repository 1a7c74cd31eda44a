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

it('the next daemon goes on counting', () => {
  expect(open().ageMs()).toBeUndefined();
  open().keep(2_000);
  uptimeMs += 5_000;

  expect(open().ageMs()).toBe(7_000);
});

it('a time of an earlier boot, or none, does not count', () => {
  open().keep(0);
  uptimeMs = 50;
  expect(open().ageMs()).toBeUndefined();

  writeFileSync(join(folder, 'run/fence'), 'x');
  expect(open().ageMs()).toBeUndefined();
});

it('a file that cannot be written is told once', () => {
  writeFileSync(join(folder, 'file'), '');
  const fence = open('file/fence');

  fence.keep(0);
  fence.keep(0);

  expect(log.lines.map(({ message }) => message)).toEqual([
    'cannot update the fence file; the next fleetd will not know when to stop units',
  ]);
});
