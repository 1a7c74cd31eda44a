// Tests finding a file's lock in the contents of /proc.
import { describe, expect, it } from 'vitest';
import { isListedAsLocked } from '../../src/etcd-data/file-locks.js';

const mounts = [
  '22 1 8:17 / / rw,relatime - ext4 /dev/sdb1 rw',
  '69 22 0:40 / /data rw,relatime - btrfs /dev/loop0 rw,subvolid=5,subvol=/',
  '',
].join('\n');
const fdinfo = (mountId: number): string =>
  `pos:\t0\nflags:\t02100001\nmnt_id:\t${mountId}\nino:\t258\n`;
const procLocks = (device: string): string => {
  return `1: POSIX  ADVISORY  WRITE 7 00:17:9 0 EOF\n2: OFDLCK ADVISORY  WRITE -1 ${device}:258 0 EOF\n`;
};

describe('isListedAsLocked', () => {
  it.each([
    [
      'finds a lock on an ordinary file system',
      { dev: 0x811, fdinfo: fdinfo(22), locks: procLocks('08:11') },
      true,
    ],
    [
      'finds a lock in a Btrfs subvolume',
      { dev: 42, fdinfo: fdinfo(69), locks: procLocks('00:28') },
      true,
    ],
    // A mount is missing from mountinfo in a chroot, for example.
    [
      'finds a lock if the mount is not visible',
      { dev: 0x811, fdinfo: fdinfo(7), locks: procLocks('08:11') },
      true,
    ],
    [
      'ignores a lock on another device',
      { dev: 42, fdinfo: fdinfo(69), locks: procLocks('08:11') },
      false,
    ],
  ])('%s (case %#)', (_scenario, lockInfo, expected) => {
    expect(isListedAsLocked({ ...lockInfo, ino: 258, mounts })).toBe(expected);
  });
});
