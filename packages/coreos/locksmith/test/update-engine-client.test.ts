// Tests update_engine_client on a node that has no update_engine.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { idleUpdateStatus, formatUpdateStatus } from '@corral/locksmith';
import { saveStatus } from '../src/status-file.js';
import { runUpdateEngineClient } from '../src/update-engine-client/run.js';

let dir: string;
let statusFile: string;

beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'corral-update-'));
  statusFile = join(dir, 'status');
});
afterAll(() => rmSync(dir, { recursive: true }));

function run(...args: readonly string[]): readonly [code: number, stdout: string, stderr: string] {
  let stdout = '';
  let stderr = '';
  const code = runUpdateEngineClient(args, {
    stdout: (text) => void (stdout += text),
    stderr: (text) => void (stderr += text),
    statusFile,
  });
  return [code, stdout, stderr];
}

it('prints and resets the status', () => {
  const downloading = {
    ...idleUpdateStatus,
    operation: 'UPDATE_STATUS_DOWNLOADING',
    progress: 0.5,
  } as const;
  expect(run('-status')).toEqual([0, formatUpdateStatus(idleUpdateStatus), '']);
  expect(existsSync(statusFile)).toBe(false);
  saveStatus(statusFile, downloading);
  expect(run('--status')).toEqual([0, formatUpdateStatus(downloading), '']);

  expect(run('-reset_status')).toEqual([0, '', '']);

  expect(readFileSync(statusFile, 'utf8')).toBe(formatUpdateStatus(idleUpdateStatus));
});

it.each([
  ['0', 0],
  ['False', 0],
  ['no', 2],
])('keeps the status with -reset_status=%s, and exits with code %d', (value, code) => {
  const downloading = { ...idleUpdateStatus, operation: 'UPDATE_STATUS_DOWNLOADING' } as const;
  saveStatus(statusFile, downloading);

  expect(run(`-reset_status=${value}`)[0]).toBe(code);
  expect(readFileSync(statusFile, 'utf8')).toBe(formatUpdateStatus(downloading));
});

it.each([
  [['-status=no'], 2, /^invalid boolean value "no" for -status\nUsage/],
  [['-update'], 1, /^No update service runs on this node\..*"corral upgrade"/],
  [['-check_for_update'], 1, /"corral upgrade"/],
  [['-bogus'], 2, /^flag provided but not defined: -bogus\nUsage/],
  [['-status', 'now'], 2, /^update_engine_client got unexpected arguments: now\nUsage/],
  [[], 0, /^No flags specified\. Exiting\.\n/],
])('handles %j with exit code %d', (args, code, stderr) => {
  expect(run(...args)).toEqual([code, '', expect.stringMatching(stderr)]);
});

it('rejects a status file larger than 64 KiB', () => {
  writeFileSync(statusFile, '\n'.repeat(64 * 1024 + 1));
  onTestFinished(() => rmSync(statusFile));

  expect(run('-status')).toEqual([
    1,
    '',
    `update_engine_client: ${statusFile}: larger than the limit of 64 KiB\n`,
  ]);
});
