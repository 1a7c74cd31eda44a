// Tests which log lines count as the cause of an exit, and which causes mean that the data is lost.
import { expect, it } from 'vitest';
import { findExitCause } from '../../../src/model/status/exit-cause.js';

const start = 'recognized and used environment variable ETCD_NAME=n1';
const entry = (level: string, msg: string, error?: string): string =>
  JSON.stringify({ level, msg, error });

it.each([
  [
    [entry('error', '1.snap is damaged: too short. Remove it')],
    'data',
    '1.snap is damaged: too short',
  ],
  [[entry('fatal', 'discovery failed', 'walpb: crc mismatch')], 'data', 'walpb: crc mismatch'],
  [
    [entry('panic', 'tocommit(9) is out of range'), 'goroutine 1 [running]:'],
    'data',
    'its data directory has lost the log of its member',
  ],
  [
    [
      entry(
        'fatal',
        'discovery failed',
        'error validating peerURLs {ID:1}: member count is unequal',
      ),
    ],
    'data',
    'it has no log, and cannot join: error validating peerURLs: member count is unequal',
  ],
  [
    [entry('fatal', 'failed to open WAL', 'permission denied')],
    'start',
    'failed to open WAL: permission denied',
  ],
  [['flag provided but not defined: -x', 'Usage:'], 'start', 'flag provided but not defined: -x'],
])('finds the cause in %j', (lines, kind, cause) => {
  expect(findExitCause([start, ...lines])).toEqual({ kind, cause });
});

it.each([
  ['an earlier run', [entry('fatal', 'walpb: crc mismatch'), start]],
  [
    'an error that etcd survived',
    [entry('error', 'a snapshot is damaged'), entry('info', 'ready')],
  ],
])('ignores %s', (_, lines) => {
  expect(findExitCause(lines)).toBeUndefined();
});

it.each([
  "ENOENT: no such file or directory, scandir '/var/lib/etcd2/member/wal'",
  '/d/member/wal contains no log segment, so this member cannot start',
  '/d/member is missing, but /d/needs-corral-0.2.0 shows that a member has stored data there',
  'the log in /d/member/wal is damaged: it ends at entry 4, but /d/member/log-end-1-9 shows that',
  'the log in /d/member/wal starts at entry 9 and no valid snapshot in /d/member/snap covers',
  'its log ends at 4: entries that it had acknowledged are gone',
])('takes "%s" for lost data', (error) => {
  expect(findExitCause([start, entry('error', error)])?.kind).toBe('data');
});

it.each([
  ['/host/root/var/lib/etcd2', 'data'],
  ['/host/root/var/lib/etcd2/new', 'start'],
])('blames a missing log in %s on the %s', (dir, kind) => {
  const lines = [
    entry('info', `recognized and used environment variable ETCD_DATA_DIR=${dir}`),
    entry('error', 'member 1 has already been bootstrapped'),
  ];

  expect(findExitCause(lines, '/var/lib/etcd2')?.kind).toBe(kind);
});
