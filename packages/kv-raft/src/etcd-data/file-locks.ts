// Checks whether any process holds a lock on a file. It reads /proc/locks, so it does not have to
// take the lock itself.
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs';
import { isOpenElsewhere } from '@corral/kit';

/** An open file's device and inode numbers, and the /proc files needed to look up its locks. */
type LockInfo = {
  readonly dev: number;
  readonly ino: number;
  /** The contents of /proc/self/fdinfo for the file's descriptor. */
  readonly fdinfo: string;
  /** /proc/self/mountinfo */
  readonly mounts: string;
  /** /proc/locks */
  readonly locks: string;
};

/** Whether any process holds a lock on the file. Throws if that cannot be determined. */
export function isLocked(path: string): boolean {
  // On macOS, which does not list locks, check whether the file is open instead. etcd keeps every locked file
  // open.
  if (process.platform !== 'linux') return isOpenElsewhere(path);
  const fd = openSync(path, 'r');
  try {
    const { dev, ino } = fstatSync(fd);
    const [fdinfo, mounts, locks] = [`self/fdinfo/${fd}`, 'self/mountinfo', 'locks'].map((name) =>
      readFileSync(`/proc/${name}`, 'utf8'),
    ) as [string, string, string];
    return isListedAsLocked({ dev, ino, fdinfo, mounts, locks });
  } finally {
    closeSync(fd);
  }
}

export function isListedAsLocked({ dev, ino, fdinfo, mounts, locks }: LockInfo): boolean {
  const device = findMountDevice(fdinfo, mounts) ?? splitDeviceNumber(dev);
  const hex = device.map((value) => value.toString(16).padStart(2, '0')).join(':');
  return locks.includes(` ${hex}:${ino} `);
}

/**
 * Returns the major and minor device numbers of the file's mount, or undefined if the mount is not
 * visible, as in a chroot. /proc/locks uses these numbers. `stat` reports different ones for a
 * Btrfs subvolume.
 */
function findMountDevice(fdinfo: string, mounts: string): readonly number[] | undefined {
  const mountId = /^mnt_id:\s*(\d+)$/m.exec(fdinfo)?.[1] ?? '';
  const line = mounts.split('\n').find((entry) => entry.startsWith(`${mountId} `));
  return line?.split(' ')[2]?.split(':').map(Number);
}

/** Splits a device number like glibc's major() and minor(). */
function splitDeviceNumber(dev: number): readonly number[] {
  return [Math.floor(dev / 256) % 4096, (dev % 256) + Math.floor(dev / 2 ** 20) * 256];
}
