// Builds the mounts for a node's /dev, /proc and /sys, and for the host directories that programs
// need to run. No device that stores or transfers user data is exposed.
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readlinkSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join, dirname } from 'node:path';
import { randomUUID } from 'node:crypto';
import { pathExists } from '@corral/units';
import type { Mount } from '../../../model/state/mounts.js';
import type { RootMounts } from './node-root.js';
import {
  ensureSymlink,
  ensureDirInRoot,
  bindReadWrite,
  bindReadOnly,
  touch,
} from './mount-points.js';

/** Top-level host directories that programs need. On most hosts, those that exist are symlinks into /usr. */
const systemDirs = ['bin', 'sbin', 'lib', 'lib32', 'lib64', 'libx32', 'nix', 'gnu'];
/**
 * Host devices that the node may use. They are mounted read-only, which allows writing to them but
 * not changing their owner or mode.
 */
const safeDevices = ['null', 'zero', 'full', 'random', 'urandom', 'tty'];
/** The subdirectories of the host's /dev that stay visible to a user's command. */
const sessionDevDirs = ['pts', 'shm', 'mqueue'];
const standardStreams = ['stdin', 'stdout', 'stderr'];
const sysfsDirs = ['block', 'bus', 'class', 'dev', 'devices'];

/** Returns the mounts for units, which see only the node's processes and terminals. */
export function unitDeviceMounts(nodeDir: string, hasFullIdRange: boolean): RootMounts {
  const root = join(nodeDir, 'root');
  const sandboxDir = join(nodeDir, 'inside');
  const dev = ensureDirInRoot(root, '/dev');
  const proc = ensureDirInRoot(root, '/proc');
  const sys = ensureDirInRoot(root, '/sys');
  const devDir = createDevDir(join(sandboxDir, 'dev'), ['pts', 'shm']);
  ensureSymlink('pts/ptmx', join(devDir, 'ptmx'));
  for (const name of sysfsDirs) mkdirSync(join(sandboxDir, 'sys', name), { recursive: true });
  // If Corral runs as root, mount /proc read-only, because root could change the host's kernel
  // settings from any namespace. With a single UID, /proc must be writable, because switching users
  // writes an ID mapping there.
  const access = hasFullIdRange ? 'ro' : 'rw';
  const procSettings = ['sys', 'sysrq-trigger'].filter((name) => existsSync(`/proc/${name}`));
  const ptsOptions = 'newinstance,ptmxmode=0666,mode=0620,nosuid,noexec';
  return {
    required: [
      ...systemDirs.flatMap((name) => mountSystemDir(root, name)),
      bindReadOnly(devDir, dev),
      ...safeDevices.map((name) => bindReadOnly(`/dev/${name}`, join(dev, name))),
      { kind: 'tmpfs', to: join(dev, 'shm'), options: 'mode=1777,nosuid,nodev' },
      { kind: 'proc', to: proc, options: `${access},nosuid,nodev,noexec` },
      ...procSettings.map((name) => bindReadOnly(join(proc, name), join(proc, name))),
    ],
    optional: [
      { kind: 'devpts', to: join(dev, 'pts'), options: ptsOptions },
      bindReadOnly(join(sandboxDir, 'sys'), sys),
      ...sysfsDirs.map((name) => bindReadOnly(`/sys/${name}`, join(sys, name))),
      bootIdMount(nodeDir, proc),
    ],
  };
}

/**
 * Returns the device mounts for a user's command. Unlike a unit, it sees the host's processes and
 * terminals. Kernel settings are read-only.
 */
export function sessionDeviceMounts(nodeDir: string): RootMounts {
  const terminalDir = join(nodeDir, 'inside', 'terminal');
  const subdirs = sessionDevDirs.filter((name) => existsSync(`/dev/${name}`));
  const devDir = createDevDir(terminalDir, subdirs);
  touch(join(devDir, 'ptmx'));
  return {
    required: [
      ...safeDevices.map((name) => bindReadOnly(`/dev/${name}`, join(devDir, name))),
      ...['ptmx', ...subdirs].map((name) => bindReadWrite(`/dev/${name}`, join(devDir, name))),
      bindReadWrite(devDir, '/dev'),
    ],
    optional: [
      ...['/proc/sys', '/proc/sysrq-trigger', '/sys'].map((path) => bindReadOnly(path, path, true)),
      bootIdMount(nodeDir, '/proc'),
    ],
  };
}

/** Whether `sessionDeviceMounts` hides or replaces the host's file at the normalized `path`. */
export function isReplacedDevice(path: string): boolean {
  const [, topDir, name = ''] = path.split('/');
  const sharedNames = [...safeDevices, ...sessionDevDirs, ...standardStreams, 'ptmx', 'fd'];
  return topDir === 'dev' ? !sharedNames.includes(name) : path === join('/proc', bootIdProcPath);
}

function createDevDir(dir: string, subdirs: readonly string[]): string {
  for (const name of safeDevices) touch(join(dir, name));
  for (const name of subdirs) mkdirSync(join(dir, name), { recursive: true });
  ensureSymlink('/proc/self/fd', join(dir, 'fd'));
  for (const [fd, name] of standardStreams.entries()) {
    ensureSymlink(`/proc/self/fd/${fd}`, join(dir, name));
  }
  return dir;
}

/** Mirrors a top-level directory of the host, as a symlink into /usr or as a bind mount. */
function mountSystemDir(root: string, name: string): readonly Mount[] {
  const from = `/${name}`;
  if (!pathExists(from)) return [];
  const to = join(root, name);
  if (lstatSync(from).isSymbolicLink()) {
    if (!pathExists(to)) symlinkSync(readlinkSync(from), to);
    if (lstatSync(to).isSymbolicLink()) return [];
  }
  return [bindReadOnly(from, ensureDirInRoot(root, from), true)];
}

/** The boot ID file under /proc. Like a real machine, a process node gets a new ID at each boot. */
const bootIdProcPath = 'sys/kernel/random/boot_id';

const bootIdFile = (nodeDir: string): string => join(nodeDir, 'inside', 'own', 'boot-id');

/**
 * Generates and stores a new boot ID. Returns it without dashes, as systemd's %b specifier does.
 * (systemd.unit(5), SPECIFIERS)
 */
export function newBootId(root: string): string {
  const id = randomUUID();
  const file = bootIdFile(dirname(root));
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${id}\n`);
  return id.replaceAll('-', '');
}

/**
 * Returns the mount that replaces the host's boot ID with the node's. `proc` is the /proc directory
 * that the node's programs see.
 */
function bootIdMount(nodeDir: string, proc: string): Mount {
  touch(bootIdFile(nodeDir));
  return bindReadOnly(bootIdFile(nodeDir), join(proc, bootIdProcPath));
}
