// The sandbox for a user's command on a node. The node's directories replace the host's, but the
// user's home, working directory and PATH entries stay visible.
import { randomUUID } from 'node:crypto';
import { existsSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { isExecutableFile, readMountTable, tryOrUndefined } from '@corral/kit';
import { resolveInRoot } from '@corral/units';
import type { Environment } from '../../../model/runtime/provider.js';
import { isReplacedDevice, sessionDeviceMounts } from './devices.js';
import { formatFstab } from '../../../model/state/mounts.js';
import type { Mount } from '../../../model/state/mounts.js';
import { createNamespaces } from './namespaces.js';
import type { NamespaceProcess } from './namespaces.js';
import { prepareRoot } from './node-root.js';
import { ensureDirInRoot, bindReadOnly, bindReadWrite } from './mount-points.js';
import type { RootPlan } from './node-root.js';
import { isWithin } from '../../../model/mounts/path-overlap.js';
import type { MountRule } from '../../../model/plan/cluster-plan.js';

/**
 * The directories in which a user's command sees the node's files instead of the host's. The
 * command still sees the host's process list.
 */
const replacedDirs = ['/etc', '/var', '/run', '/opt', '/srv', '/home', '/root', '/tmp'];

/** The subdirectory of the node's `inside` directory that holds Corral's programs for user commands. */
const programsSubdir = 'person';

/**
 * The script that sets up the mounts. It mounts the /usr overlay last, because the overlay's `node`
 * command would hide the host's Node.js binary, which is the source of another mount.
 */
const setupScript = `set -e
mount --make-rprivate /
echo given >&3
cd "$1"
hostname "$3" 2>/dev/null || :
mount --all --fstab "$2.wanted" 2>/dev/null || :
mount --all --fstab "$2"
mount -t overlay overlay -o ro,lowerdir=inside/${programsSubdir}/usr:root/usr:/usr /usr 2>/dev/null || :
cd "$1/root"
echo ready >&3
exec 3>&-
exec cat >/dev/null
`;

export type UserContext = {
  readonly environment: Environment;
  /** Host directories that the program always needs, whatever the user's environment is. */
  readonly directories: readonly string[];
};

/**
 * Whether `program` would be found inside the sandbox for user commands. Other programs are run
 * without the sandbox (see host-fallback.ts).
 */
export function isVisibleInSession(
  program: string,
  nodeDir: string,
  user: UserContext,
  mounts: readonly MountRule[] = [],
): boolean {
  const root = join(nodeDir, 'root');
  const userDirs = findUserDirs(user);
  const isAvailable = (path: string): boolean =>
    isExecutableFile(resolveInRoot(root, path, { mounts })) ||
    (!isHidden(path, userDirs) && isExecutableFile(path));
  if (isAbsolute(program)) return isAvailable(program);
  if (program.includes('/'))
    return [resolve(root, program), resolveInRoot(root, program, { mounts })].some(
      isExecutableFile,
    );
  const searchPath = (user.environment['PATH'] ?? '').split(':').filter(isAbsolute);
  return searchPath.some((dir) => isAvailable(join(dir, program)));
}

/**
 * Whether the sandbox would show something other than the host's files at the normalized `path`.
 * `userDirs` comes from `findUserDirs`.
 */
export function isReplacedInSession(
  path: string,
  root: string,
  userDirs: readonly string[],
): boolean {
  if (path === '/' || isHidden(path, userDirs) || isReplacedDevice(path)) return true;
  // Under /usr, only the node's own files count as replaced, because they are overlaid on the host's /usr.
  return isWithin(path, '/usr') && isFile(join(root, path));
}

/** Creates the sandbox for one user command. Rejects if the host does not allow namespaces. */
export async function createSessionSandbox(
  plan: RootPlan,
  user: UserContext,
): Promise<NamespaceProcess> {
  const root = join(plan.nodeDir, 'root');
  const rootMounts = prepareRoot(plan, programsSubdir);
  const devices = sessionDeviceMounts(plan.nodeDir);
  const mounts: Mount[] = [...rootMounts.required, ...devices.required];
  // Skip the user's directories that are at or below the path of a `--mount`. They would cover that mount
  // with a writable one.
  const { hostMounts = [] } = plan;
  const userDirs = findUserDirs(user).filter(
    (dir) => !hostMounts.some(({ path }) => isWithin(dir, path)),
  );
  for (const dir of userDirs.filter((candidate) => !replacedDirs.includes(candidate))) {
    mounts.push(bindReadWrite(dir, ensureDirInRoot(root, dir)));
  }
  for (const { source, path, isWritable } of hostMounts) {
    const parent = userDirs.find((dir) => isWithin(path, dir));
    // If one of the user's directories covers a `--mount`, mount it again on top. Skip it if its mount point is
    // missing, because creating that would change the user's directory.
    if (parent === undefined || !existsSync(path)) continue;
    const target = replacedDirs.includes(parent) ? path : resolveInRoot(root, path);
    mounts.push((isWritable ? bindReadWrite : bindReadOnly)(source, target));
  }
  // Mount the directory that contains the node's root last, because it hides the sources of the
  // other mounts.
  const topDirs = replacedDirs.filter((dir) => existsSync(dir) && !userDirs.includes(dir));
  const nodeAncestors = topDirs.filter((dir) => isWithin(root, dir));
  for (const dir of [
    ...topDirs.filter((candidate) => !nodeAncestors.includes(candidate)),
    ...nodeAncestors,
  ]) {
    mounts.push(bindReadWrite(ensureDirInRoot(root, dir), dir));
  }
  const mountTable = readMountTable();
  // One process may open several sessions at once.
  const fstabFile = join(plan.nodeDir, 'inside', `session-${randomUUID()}`);
  const fstabs = {
    [fstabFile]: mounts,
    [`${fstabFile}.wanted`]: [...rootMounts.optional, ...devices.optional],
  };
  for (const [path, entries] of Object.entries(fstabs))
    writeFileSync(path, formatFstab(entries, mountTable));
  writeFileSync(`${fstabFile}.sh`, setupScript);
  try {
    const args = [plan.nodeDir, fstabFile, plan.hostname];
    return await createNamespaces({
      kind: 'session',
      script: `${fstabFile}.sh`,
      args,
      environment: {},
    });
  } finally {
    for (const path of [...Object.keys(fstabs), `${fstabFile}.sh`]) rmSync(path, { force: true });
  }
}

/** Returns the user's directories that must stay visible, omitting those inside another one. */
export function findUserDirs({ environment, directories }: UserContext): readonly string[] {
  const { HOME = '', PWD = '', PATH = '' } = environment;
  const programDirs = PATH.split(':')
    // Leave out the host's /opt/bin, because the node has its own programs there.
    .filter((dir) => dir !== '/opt/bin')
    // For a bin directory, keep its parent visible, because programs also need the other files of
    // their installation.
    .map((dir) => (/^[.]?bin$/.test(basename(dir)) ? dirname(dir) : dir));
  const isDirectory = (path: string): boolean =>
    isAbsolute(path) && existsSync(path) && statSync(path).isDirectory();
  const candidates = [HOME, PWD, ...directories, ...programDirs]
    .filter(isDirectory)
    .map((path) => resolve(path))
    // Only paths inside a replaced directory need a mount. A replaced directory itself is never
    // kept, except for /root when it is the user's home.
    .filter((path) => (path === HOME && path === '/root') || isInsideReplacedDir(path));
  const uniqueDirs = [...new Set(candidates)];
  return uniqueDirs.filter(
    (path) => !uniqueDirs.some((other) => other !== path && isWithin(path, other)),
  );
}

function isHidden(path: string, userDirs: readonly string[]): boolean {
  const containsPath = (dir: string): boolean => isWithin(path, dir);
  return replacedDirs.some(containsPath) && !userDirs.some(containsPath);
}

export function isInsideReplacedDir(path: string): boolean {
  return replacedDirs.some((dir) => path !== dir && isWithin(path, dir));
}

function isFile(path: string): boolean {
  return tryOrUndefined(() => statSync(path).isFile()) === true;
}
