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
  renameSync,
  rmSync,
  rmdirSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import {
  TooLargeError,
  errorMessage,
  makeDirs,
  readLimitedSync,
  systemErrorCode,
} from '@corral/kit';
import { enableUnit, isFileName, pathExists, resolveInRoot } from '@corral/units';
import type { UnitSetup } from '@corral/units';
import { authorizeKeys, ensureUser, resolveOwnerIds } from './accounts.js';
import type { RootFiles } from './accounts.js';
import { CloudinitError } from '../read/errors.js';
import { limits } from '../read/limits.js';
import { coreosDir } from './coreos-dir.js';
import type { Target } from './target.js';

type RootTargetOptions = {
  /** The root directory. It is created if it does not exist. */
  readonly root: string;
  /** If omitted, units are enabled and masked with symlinks, and unit commands are reported as skipped. */
  readonly units?: UnitSetup | undefined;
  /** The name of the key set that SSH keys are stored in. Defaults to "coreos-cloudinit". */
  readonly sshKeyName?: string;
};

/**
 * Creates a target that treats a directory as the root file system. Throws a CloudinitError
 * (E_APPLY) if `root` cannot be used or `sshKeyName` is invalid.
 */
export function rootTarget(options: RootTargetOptions): Target {
  const { units, sshKeyName = 'coreos-cloudinit' } = options;
  validateKeySetName(sshKeyName);
  const root = resolve(options.root);
  makeDirs(root);
  if (units === undefined && isNonCoreosSystemRoot(root)) {
    const message = `${options.root} is the root of this machine, which is not a CoreOS node`;
    throw new CloudinitError('E_APPLY', `${message}: use a separate directory`);
  }
  const files = new DirectoryFiles(root);
  return {
    setHostname(name) {
      files.write('/etc/hostname', `${name}\n`, 0o644);
      return Promise.resolve();
    },
    hostname: () => Promise.resolve((files.read('/etc/hostname') ?? 'localhost').trim()),
    ensureUser: (user) => Promise.resolve(ensureUser(files, user)),
    authorizeKeys(user, keys, keySetName = sshKeyName) {
      validateKeySetName(keySetName);
      authorizeKeys(files, user, keySetName, keys);
      return Promise.resolve();
    },
    writeFile: ({ path, bytes, mode, owner }) =>
      Promise.resolve({ problem: files.write(path, bytes, mode, owner) }),
    readText: (path) => Promise.resolve(files.read(path)),
    mask(path) {
      const target = files.preparePath(path);
      if (lstatSync(target, { throwIfNoEntry: false })?.isDirectory() === true) {
        const message = `${path} is a directory, and masking would delete it: check the unit's name`;
        throw new CloudinitError('E_APPLY', message);
      }
      rmSync(target, { force: true });
      symlinkSync('/dev/null', target);
      return Promise.resolve();
    },
    unmask: (path) => Promise.resolve(unmask(root, path)),
    daemonReload: () => units?.daemonReload() ?? Promise.resolve(),
    enable(unit, enableOptions) {
      if (units !== undefined) return units.enable(unit, enableOptions);
      enableUnit(root, unit, enableOptions);
      return Promise.resolve();
    },
    command: (command, unit) => units?.command(command, unit) ?? Promise.resolve('skipped'),
    takeDown: () => Promise.resolve('skipped'),
    loadModule: () => Promise.resolve('skipped'),
  };
}

function validateKeySetName(name: string): void {
  if (isFileName(name)) return;
  throw new CloudinitError('E_APPLY', `"${name}" is not a valid name for a set of SSH keys`);
}

/**
 * Whether `root` is the real `/` (or a link to it) of a machine that is not CoreOS. This check
 * keeps a typo from reconfiguring a developer's laptop.
 */
function isNonCoreosSystemRoot(root: string): boolean {
  const [rootStats, systemRootStats] = [statSync(root), statSync('/')];
  return (
    rootStats.dev === systemRootStats.dev &&
    rootStats.ino === systemRootStats.ino &&
    !existsSync(coreosDir)
  );
}

const tempPrefix = 'cloudinit-temp';

class DirectoryFiles implements RootFiles {
  readonly #root: string;
  #tempFileCount = 0;

  constructor(root: string) {
    this.#root = root;
  }

  read(path: string): string | undefined {
    try {
      return readLimitedSync(resolveInRoot(this.#root, path), limits.unpackedBytes).toString();
    } catch (error) {
      if (systemErrorCode(error) === 'ENOENT') return undefined;
      if (!(error instanceof TooLargeError)) throw error;
      throw new CloudinitError('E_APPLY', `${path}: ${error.message}`, { cause: error });
    }
  }

  list(path: string): readonly string[] {
    const dir = resolveInRoot(this.#root, path);
    const names = pathExists(dir) ? readdirSync(dir) : [];
    return names.filter((name) => !name.startsWith(tempPrefix)).sort();
  }

  makeDir(path: string, mode: number, owner = ''): void {
    const dir = join(this.preparePath(path));
    if (pathExists(dir)) return;
    const tempPath = this.#prepareTempPath(dir);
    mkdirSync(tempPath, { mode });
    chmodSync(tempPath, mode);
    if (owner !== '') this.#changeOwner(tempPath, owner);
    renameSync(tempPath, dir);
  }

  /**
   * Resolves `path` under the root and creates its missing parent directories (mode 0755). Throws
   * if a parent is not a directory.
   */
  preparePath(path: string): string {
    const target = resolveInRoot(this.#root, path, { followLast: false });
    if (target === this.#root) {
      throw new CloudinitError('E_APPLY', `${path === '' ? '""' : path} is not a file path`);
    }
    let dir = this.#root;
    const relativeDir = dirname(target).slice(this.#root.length);
    for (const segment of relativeDir.split('/').filter((name) => name !== '')) {
      dir = join(dir, segment);
      if (!pathExists(dir)) {
        mkdirSync(dir, { mode: 0o755 });
        chmodSync(dir, 0o755);
      } else if (!lstatSync(dir).isDirectory()) {
        const displayPath = `/${dir.slice(this.#root.length).replace(/^\/+/, '')}`;
        throw new CloudinitError('E_APPLY', `${displayPath} is not a directory`);
      }
    }
    return target;
  }

  /**
   * Writes to a temporary file and renames it into place. If no owner is requested and the file is
   * already up to date, it is left alone, so that systemd need not reload it. Returns a problem
   * message if the owner could not be set.
   */
  write(path: string, bytes: Buffer | string, mode: number, owner = ''): string | undefined {
    const target = this.preparePath(path);
    if (owner === '' && isUpToDate(target, bytes, mode)) return undefined;
    const tempPath = this.#prepareTempPath(target);
    try {
      writeFileSync(tempPath, bytes, { flag: 'wx', mode: 0o600 });
      chmodSync(tempPath, mode);
      const problem = owner === '' ? undefined : this.#changeOwner(tempPath, owner);
      this.#replaceFile(target, tempPath, mode);
      return problem;
    } catch (error) {
      rmSync(tempPath, { force: true });
      const message = `writing ${path} failed: ${shortenPathInMessage(errorMessage(error), tempPath)}`;
      throw new CloudinitError('E_APPLY', message, { cause: error });
    }
  }

  /** Returns an unused path beside `target`. A killed run of an earlier boot may have had the same PID. */
  #prepareTempPath(target: string): string {
    this.#tempFileCount += 1;
    const tempPath = join(dirname(target), `${tempPrefix}${process.pid}-${this.#tempFileCount}`);
    if (lstatSync(tempPath, { throwIfNoEntry: false })?.isDirectory() === true) rmdirSync(tempPath);
    else rmSync(tempPath, { force: true });
    return tempPath;
  }

  /**
   * Renames the temporary file onto `target`. That fails for a bind-mounted file, such as a
   * container's /etc/hosts, which is overwritten in place instead.
   */
  #replaceFile(target: string, tempPath: string, mode: number): void {
    try {
      renameSync(tempPath, target);
    } catch (error) {
      if (systemErrorCode(error) !== 'EBUSY') throw error;
      copyFileSync(tempPath, target);
      chmodSync(target, mode);
      rmSync(tempPath);
    }
  }

  /**
   * Sets the file's owner, looking names up in the passwd and group files under the root. Returns a
   * problem message on failure.
   */
  #changeOwner(path: string, owner: string): string | undefined {
    const ids = resolveOwnerIds(this, owner);
    if (ids === undefined) {
      return `owner ${owner} does not exist under this root; the owner is left unchanged`;
    }
    const stats = lstatSync(path);
    try {
      chownSync(path, ids.uid ?? stats.uid, ids.gid ?? stats.gid);
      return undefined;
    } catch (error) {
      return `owner ${owner} cannot be set: ${systemErrorCode(error) ?? errorMessage(error)}`;
    }
  }
}

/** Whether `path` is a regular file of the current user and group, with this content and mode. */
function isUpToDate(path: string, bytes: Buffer | string, mode: number): boolean {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  const isOwnedFile =
    stats?.isFile() === true &&
    stats.uid === process.getuid?.() &&
    stats.gid === process.getgid?.();
  if (!isOwnedFile || stats.size !== Buffer.byteLength(bytes)) return false;
  return (stats.mode & 0o7777) === mode && readFileSync(path).equals(Buffer.from(bytes));
}

function shortenPathInMessage(message: string, path: string): string {
  return message.replaceAll(path, basename(path));
}

function unmask(root: string, path: string): 'done' | 'refused' {
  const unitPath = resolveInRoot(root, path, { followLast: false });
  if (!pathExists(unitPath)) return 'done';
  const stats = lstatSync(unitPath);
  const isMask = stats.isSymbolicLink()
    ? resolveInRoot(root, path) === join(root, 'dev/null')
    : stats.isCharacterDevice() || (stats.isFile() && stats.size === 0);
  if (!isMask) return 'refused';
  rmSync(unitPath);
  return 'done';
}
