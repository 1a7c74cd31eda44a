// The target that treats a directory as the root file system. It never reads or writes outside that
// directory: symlinks are resolved under the root, and the last component of a path is replaced
// rather than followed.
import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  statSync,
} from 'node:fs';
import { renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { TooLargeError, errorMessage, readLimitedSync, systemErrorCode } from '@corral/kit';
import { enableUnit, isFileName, isThere, resolveBelow } from '@corral/units';
import type { UnitSetup } from '@corral/units';
import { authorizeKeys, ensureUser, ownerIds } from './accounts.js';
import type { RootFiles } from './accounts.js';
import { CloudinitError } from '../read/errors.js';
import { limits } from '../read/limits.js';
import { coreosFolder } from './coreos-folder.js';
import type { Target } from './target.js';

export type RootTargetOptions = {
  /** The root directory. It is created if it does not exist. */
  readonly root: string;
  /** If omitted, units are enabled and masked with symlinks, and unit commands are reported as skipped. */
  readonly units?: UnitSetup | undefined;
  /** The name of the key set that SSH keys are stored in. Defaults to "coreos-cloudinit". */
  readonly sshKeyName?: string;
};

/** Throws a CloudinitError (E_APPLY) if `root` cannot be used or `sshKeyName` is invalid. */
export function rootTarget(options: RootTargetOptions): Target {
  const { units, sshKeyName = 'coreos-cloudinit' } = options;
  checkSetName(sshKeyName);
  const root = resolve(options.root);
  mkdirSync(root, { recursive: true });
  if (units === undefined && isLaptop(root)) {
    const message = `${options.root} is the root of this machine, which is not a CoreOS node`;
    throw new CloudinitError('E_APPLY', `${message}: use a separate directory`);
  }
  const files = new Files(root);
  return {
    setHostname(name) {
      files.write('/etc/hostname', `${name}\n`, 0o644);
      return Promise.resolve();
    },
    hostname: () => Promise.resolve((files.read('/etc/hostname') ?? 'localhost').trim()),
    ensureUser: (user) => Promise.resolve(ensureUser(files, user)),
    authorizeKeys(user, keys, set = sshKeyName) {
      checkSetName(set);
      authorizeKeys(files, user, set, keys);
      return Promise.resolve();
    },
    writeFile: ({ path, bytes, mode, owner }) =>
      Promise.resolve({ problem: files.write(path, bytes, mode, owner) }),
    readText: (path) => Promise.resolve(files.read(path)),
    mask(path) {
      const target = files.place(path);
      rmSync(target, { recursive: true, force: true });
      symlinkSync('/dev/null', target);
      return Promise.resolve();
    },
    unmask: (path) => Promise.resolve(unmask(root, path)),
    daemonReload: () => units?.daemonReload() ?? Promise.resolve(),
    enable(unit, how) {
      if (units !== undefined) return units.enable(unit, how);
      enableUnit(root, unit, how);
      return Promise.resolve();
    },
    command: (command, unit) => units?.command(command, unit) ?? Promise.resolve('skipped'),
    takeDown: () => Promise.resolve('skipped'),
    loadModule: () => Promise.resolve('skipped'),
  };
}

function checkSetName(name: string): void {
  if (isFileName(name)) return;
  throw new CloudinitError('E_APPLY', `"${name}" is not a valid name for a set of SSH keys`);
}

/**
 * Whether `root` is the real `/` (or a link to it) of a machine that is not CoreOS. A typo must not
 * reconfigure a developer's laptop.
 */
function isLaptop(root: string): boolean {
  const [own, machine] = [statSync(root), statSync('/')];
  return own.dev === machine.dev && own.ino === machine.ino && !existsSync(coreosFolder);
}

class Files implements RootFiles {
  readonly #root: string;
  #staged = 0;

  constructor(root: string) {
    this.#root = root;
  }

  read(path: string): string | undefined {
    try {
      return readLimitedSync(resolveBelow(this.#root, path), limits.unpackedBytes).toString();
    } catch (error) {
      if (systemErrorCode(error) === 'ENOENT') return undefined;
      if (!(error instanceof TooLargeError)) throw error;
      throw new CloudinitError('E_APPLY', `${path}: ${error.message}`, { cause: error });
    }
  }

  list(path: string): readonly string[] {
    const folder = resolveBelow(this.#root, path);
    return isThere(folder) ? readdirSync(folder).sort() : [];
  }

  makeFolder(path: string, mode: number, owner = ''): void {
    const folder = join(this.place(path));
    if (isThere(folder)) return;
    mkdirSync(folder, { mode });
    chmodSync(folder, mode);
    if (owner !== '') this.#changeOwner(folder, owner);
  }

  /**
   * Resolves `path` under the root and creates its missing parent directories (mode 0755). Throws
   * if a parent is not a directory.
   */
  place(path: string): string {
    const target = resolveBelow(this.#root, path, { followLast: false });
    if (target === this.#root) {
      throw new CloudinitError('E_APPLY', `${path === '' ? '""' : path} is not a file path`);
    }
    let folder = this.#root;
    const below = dirname(target).slice(this.#root.length);
    for (const part of below.split('/').filter((one) => one !== '')) {
      folder = join(folder, part);
      if (!isThere(folder)) {
        mkdirSync(folder, { mode: 0o755 });
        chmodSync(folder, 0o755);
      } else if (!lstatSync(folder).isDirectory()) {
        const shown = `/${folder.slice(this.#root.length).replace(/^\/+/, '')}`;
        throw new CloudinitError('E_APPLY', `${shown} is not a directory`);
      }
    }
    return target;
  }

  /**
   * Writes to a temporary file and renames it into place. A file that is already up to date is left
   * alone, so that systemd need not reload it. Returns a problem message if the owner could not be
   * set.
   */
  write(path: string, bytes: Buffer | string, mode: number, owner = ''): string | undefined {
    const target = this.place(path);
    if (owner === '' && holds(target, bytes, mode)) return undefined;
    this.#staged += 1;
    const name = `cloudinit-temp${process.pid}-${this.#staged}`;
    const staged = join(dirname(target), name);
    try {
      rmSync(staged, { force: true });
      writeFileSync(staged, bytes, { flag: 'wx', mode: 0o600 });
      chmodSync(staged, mode);
      const problem = owner === '' ? undefined : this.#changeOwner(staged, owner);
      this.#moveOnto(target, staged, mode);
      return problem;
    } catch (error) {
      rmSync(staged, { force: true });
      const message = `writing ${path} failed: ${basenameOnly(errorMessage(error), staged)}`;
      throw new CloudinitError('E_APPLY', message, { cause: error });
    }
  }

  /**
   * A bind-mounted file, such as a container's /etc/hosts, cannot be replaced by a rename, so it is
   * overwritten in place.
   */
  #moveOnto(target: string, staged: string, mode: number): void {
    try {
      renameSync(staged, target);
    } catch (error) {
      if (systemErrorCode(error) !== 'EBUSY') throw error;
      copyFileSync(staged, target);
      chmodSync(target, mode);
      rmSync(staged);
    }
  }

  /** Resolves owner names with the passwd and group files under the root. */
  #changeOwner(path: string, owner: string): string | undefined {
    const ids = ownerIds(this, owner);
    if (ids === undefined) {
      return `owner ${owner} does not exist under this root; the owner is left unchanged`;
    }
    const now = lstatSync(path);
    try {
      chownSync(path, ids.uid ?? now.uid, ids.gid ?? now.gid);
      return undefined;
    } catch (error) {
      return `owner ${owner} cannot be set: ${systemErrorCode(error) ?? errorMessage(error)}`;
    }
  }
}

/** Whether `path` is a regular file that the current user owns and that has this content and mode. */
function holds(path: string, bytes: Buffer | string, mode: number): boolean {
  const now = lstatSync(path, { throwIfNoEntry: false });
  const isOurs = now?.isFile() === true && now.uid === process.getuid?.();
  if (!isOurs || now.size !== Buffer.byteLength(bytes)) return false;
  return (now.mode & 0o7777) === mode && readFileSync(path).equals(Buffer.from(bytes));
}

function basenameOnly(message: string, path: string): string {
  return message.replaceAll(path, basename(path));
}

function unmask(root: string, path: string): 'done' | 'refused' {
  const place = resolveBelow(root, path, { followLast: false });
  if (!isThere(place)) return 'done';
  const found = lstatSync(place);
  const isMask = found.isSymbolicLink()
    ? resolveBelow(root, path) === join(root, 'dev/null')
    : found.isCharacterDevice() || (found.isFile() && found.size === 0);
  if (!isMask) return 'refused';
  rmSync(place);
  return 'done';
}
