// The target that applies a plan to the real machine, through its files, its user management tools
// and systemd. The original coreos-cloudinit talks to systemd over D-Bus. This target sends the
// same requests with systemctl(1). A node applies its config on every boot, so operations are kept
// cheap: they just run a program and wait for it.
import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { lastLine, runProgram, systemctlUnitManager } from '@corral/units';
import type { ProgramRunner } from '@corral/units';
import type { UserConfig } from '../config/cloud-config.js';
import { CloudinitError } from '../read/errors.js';
import { validateUserFields } from './accounts.js';
import { rootTarget } from './root-target.js';
import type { Target } from './target.js';

type MachineTargetOptions = {
  readonly sshKeyName?: string;
  readonly run?: ProgramRunner;
  /** The machine's root directory. Tests override it. */
  readonly root?: string;
  readonly hostname?: () => string;
};

const scriptDescription = 'Unit generated and executed by coreos-cloudinit on behalf of user';

/** Throws a CloudinitError (E_APPLY) if `sshKeyName` is invalid. */
export function createMachineTarget(options: MachineTargetOptions): Target {
  const { run = runProgram, root = '/', hostname: currentHostname = hostname } = options;
  const { sshKeyName } = options;
  const fileTarget = rootTarget({
    root,
    units: systemctlUnitManager(run),
    ...(sshKeyName === undefined ? {} : { sshKeyName }),
  });
  return {
    ...fileTarget,
    async setHostname(name) {
      // Skip the command if the hostname is already right. This is the case in a container, where
      // the engine sets the hostname and changing it is not permitted.
      if (currentHostname() !== name) {
        const { code, output } = await run('hostname', ['--', name]);
        if (code !== 0) throw commandError(`setting the host name to ${name}`, output);
      }
      await fileTarget.setHostname(name);
    },
    hostname: () => Promise.resolve(currentHostname()),
    ensureUser: (user) => ensureUser(user, run),
    daemonReload: () => (canSkipDaemonReload(root) ? Promise.resolve() : fileTarget.daemonReload()),
    async takeDown(name) {
      if (!existsSync(join(root, 'sys/class/net', name))) return 'missing';
      const { code, output } = await run('ip', ['link', 'set', 'dev', name, 'down']);
      if (code !== 0) throw commandError(`taking down interface "${name}"`, output);
      return 'done';
    },
    async loadModule(name, options) {
      // Skip a module that is already loaded: options only take effect at load time, and a
      // container cannot load modules.
      if (existsSync(join(root, 'sys/module', name))) return 'done';
      const { code, output } = await run('modprobe', [name, ...options]);
      if (code !== 0) throw commandError(`loading the kernel module ${name}`, output);
      return 'done';
    },
    async startScript(path, unit) {
      // Like the original, run the script with bash regardless of its shebang line.
      const args = [`--unit=${unit}`, `--description=${scriptDescription}`, '/bin/bash', path];
      const { code, output } = await run('systemd-run', args);
      if (code !== 0) throw commandError(`starting ${unit}`, output);
    },
  };
}

/**
 * Creates the user with useradd(8), or sets an existing user's password with chpasswd(8). The
 * arguments are in the same order as in the original coreos-cloudinit.
 */
async function ensureUser(user: UserConfig, run: ProgramRunner): Promise<'created' | 'exists'> {
  validateUserFields(user);
  const exists = (await run('id', ['-u', '--', user.name])).code === 0;
  if (exists) {
    if (user.passwd === '') return 'exists';
    const input = `${user.name}:${user.passwd}`;
    const { code, output } = await run('/usr/sbin/chpasswd', ['-e'], { input });
    if (code !== 0) throw commandError(`setting the password of user '${user.name}'`, output);
    return 'exists';
  }
  const args = ['--password', user.passwd === '' ? '*' : user.passwd];
  if (user.gecos !== '') args.push('--comment', user.gecos);
  if (user.homedir !== '') args.push('--home-dir', user.homedir);
  args.push(user.noCreateHome ? '--no-create-home' : '--create-home');
  if (user.primaryGroup !== '') args.push('--gid', user.primaryGroup);
  if (user.groups.length > 0) args.push('--groups', user.groups.join(','));
  if (user.noUserGroup) args.push('--no-user-group');
  if (user.system) args.push('--system');
  if (user.noLogInit) args.push('--no-log-init');
  args.push('--shell', user.shell === '' ? '/bin/bash' : user.shell);
  const { code, output } = await run('/usr/sbin/useradd', [...args, '--', user.name]);
  if (code !== 0) throw commandError(`line ${user.line}: creating user '${user.name}'`, output);
  return 'created';
}

function commandError(action: string, output: string): CloudinitError {
  return new CloudinitError('E_APPLY', `${action} failed: ${lastLine(output)}`);
}

const unitDirs = [
  'etc/systemd/system',
  'run/systemd/system',
  'usr/local/lib/systemd/system',
  'usr/lib/systemd/system',
];
/**
 * systemd creates this socket at startup, before any other process can change a file, so its ctime
 * is systemd's start time.
 */
const systemdSocketPath = 'run/systemd/private';

/**
 * Returns true if systemd is running and no unit file has changed since it started. Skipping
 * daemon-reload then saves about as much time as running a small program. (systemd.unit(5), Unit
 * File Load Path)
 */
function canSkipDaemonReload(root: string): boolean {
  const startTime = readChangeTime(join(root, systemdSocketPath));
  return (
    startTime > 0n && unitDirs.every((dir) => findNewestChangeTime(join(root, dir)) < startTime)
  );
}

/**
 * Returns the newest ctime in a directory tree. Directories count too, since adding, removing or
 * renaming a file updates their ctime.
 */
function findNewestChangeTime(dir: string): bigint {
  const dirChangeTime = readChangeTime(dir);
  if (dirChangeTime === 0n) return dirChangeTime;
  return readdirSync(dir, { withFileTypes: true }).reduce((newest, entry) => {
    const path = join(dir, entry.name);
    const changeTime = entry.isDirectory() ? findNewestChangeTime(path) : readChangeTime(path);
    return changeTime > newest ? changeTime : newest;
  }, dirChangeTime);
}

/** Returns the ctime, which changes when a file is written or renamed, or 0 if the path does not exist. */
function readChangeTime(path: string): bigint {
  return lstatSync(path, { bigint: true, throwIfNoEntry: false })?.ctimeNs ?? 0n;
}
