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
import type { Mount } from '../../../model/home/mounts.js';
import type { RootMounts } from './node-root.js';
import { link, makeFolder, share, show, touch } from './places.js';

/** On most hosts these are symlinks into /usr. */
const systemFolders = ['bin', 'sbin', 'lib', 'lib32', 'lib64', 'libx32', 'nix', 'gnu'];
/**
 * Host devices that the node may use. They are mounted read-only, which allows writing to them but
 * not changing their owner or mode.
 */
const harmless = ['null', 'zero', 'full', 'random', 'urandom', 'tty'];
const kinds = ['block', 'bus', 'class', 'dev', 'devices'];

/** Returns the mounts for units, which see only the node's processes and terminals. */
export function unitDevices(nodeFolder: string, hasManyIds: boolean): RootMounts {
  const root = join(nodeFolder, 'root');
  const folder = join(nodeFolder, 'inside');
  const dev = makeFolder(root, '/dev');
  const proc = makeFolder(root, '/proc');
  const sys = makeFolder(root, '/sys');
  const own = layDevices(join(folder, 'dev'), ['pts', 'shm']);
  link('pts/ptmx', join(own, 'ptmx'));
  for (const name of kinds) mkdirSync(join(folder, 'sys', name), { recursive: true });
  // Mount /proc read-only for the host's root, who could otherwise change kernel settings from any
  // namespace. With a single UID it must be writable, because switching users writes an ID mapping
  // there.
  const access = hasManyIds ? 'ro' : 'rw';
  const settings = ['sys', 'sysrq-trigger'].filter((name) => existsSync(`/proc/${name}`));
  const pts = 'newinstance,ptmxmode=0666,mode=0620,nosuid,noexec';
  return {
    needed: [
      ...systemFolders.flatMap((name) => laySystemFolder(root, name)),
      show(own, dev),
      ...harmless.map((name) => show(`/dev/${name}`, join(dev, name))),
      { kind: 'tmpfs', to: join(dev, 'shm'), options: 'mode=1777,nosuid,nodev' },
      { kind: 'proc', to: proc, options: `${access},nosuid,nodev,noexec` },
      ...settings.map((name) => show(join(proc, name), join(proc, name))),
    ],
    wanted: [
      { kind: 'devpts', to: join(dev, 'pts'), options: pts },
      show(join(folder, 'sys'), sys),
      ...kinds.map((name) => show(`/sys/${name}`, join(sys, name))),
      bootIdMount(nodeFolder, proc),
    ],
  };
}

/**
 * Returns the mounts for a user's command, which sees the host's processes and terminals, and has
 * read-only access to its kernel settings.
 */
export function personDevices(nodeFolder: string): RootMounts {
  const folder = join(nodeFolder, 'inside', 'terminal');
  const folders = ['pts', 'shm', 'mqueue'].filter((name) => existsSync(`/dev/${name}`));
  const own = layDevices(folder, folders);
  touch(join(own, 'ptmx'));
  return {
    needed: [
      ...harmless.map((name) => show(`/dev/${name}`, join(own, name))),
      ...['ptmx', ...folders].map((name) => share(`/dev/${name}`, join(own, name))),
      share(own, '/dev'),
    ],
    wanted: [
      ...['/proc/sys', '/proc/sysrq-trigger', '/sys'].map((path) => show(path, path, true)),
      bootIdMount(nodeFolder, '/proc'),
    ],
  };
}

function layDevices(folder: string, folders: readonly string[]): string {
  for (const name of harmless) touch(join(folder, name));
  for (const name of folders) mkdirSync(join(folder, name), { recursive: true });
  link('/proc/self/fd', join(folder, 'fd'));
  for (const [number, name] of ['stdin', 'stdout', 'stderr'].entries()) {
    link(`/proc/self/fd/${number}`, join(folder, name));
  }
  return folder;
}

/** Mirrors a top-level directory of the host, as a symlink into /usr or as a bind mount. */
function laySystemFolder(root: string, name: string): readonly Mount[] {
  const from = `/${name}`;
  if (!pathExists(from)) return [];
  const to = join(root, name);
  if (lstatSync(from).isSymbolicLink()) {
    if (!pathExists(to)) symlinkSync(readlinkSync(from), to);
    if (lstatSync(to).isSymbolicLink()) return [];
  }
  return [show(from, makeFolder(root, from), true)];
}

/** The boot ID file under /proc. Like a real machine, a process node gets a new ID at each boot. */
const kernelFile = 'sys/kernel/random/boot_id';

const fileOf = (nodeFolder: string): string => join(nodeFolder, 'inside', 'own', 'boot-id');

/** Generates and stores a new boot ID, and returns it in the format of %b. (systemd.unit(5), SPECIFIERS) */
export function newBootId(root: string): string {
  const id = randomUUID();
  const file = fileOf(dirname(root));
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${id}\n`);
  return id.replaceAll('-', '');
}

/** Returns the mount that puts the node's boot ID in `proc`, the /proc that its programs see. */
function bootIdMount(nodeFolder: string, proc: string): Mount {
  touch(fileOf(nodeFolder));
  return show(fileOf(nodeFolder), join(proc, kernelFile));
}
