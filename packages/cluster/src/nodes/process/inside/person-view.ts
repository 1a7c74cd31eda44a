// The sandbox for a user's command on a node. The node's directories replace the host's, but the
// user's home, working directory and PATH entries stay visible.
import { accessSync, constants, existsSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { resolveInRoot } from '@corral/units';
import type { Environment } from '../../../model/runtime/provider.js';
import { personDevices } from './devices.js';
import { fstab, readMountTable } from '../../../model/home/mounts.js';
import type { Mount } from '../../../model/home/mounts.js';
import { hold } from './name-spaces.js';
import type { Holder } from './name-spaces.js';
import { prepareRoot } from './node-root.js';
import { makeFolder, share } from './places.js';
import type { RootPlan } from './node-root.js';

/** The directories that the node replaces. All others come from the host, as does the process list. */
const covered = ['/etc', '/var', '/run', '/opt', '/srv', '/home', '/root', '/tmp'];

/** The directory of the session's programs, under the node's `inside` directory. */
const view = 'person';

/**
 * Sets up the mounts. The /usr overlay comes last, because it has its own `node` command, which
 * would hide the host binary that an earlier mount uses as its source.
 */
const script = `set -e
mount --make-rprivate /
echo given >&3
cd "$1"
hostname "$3" 2>/dev/null || :
mount --all --fstab "$2.wanted" 2>/dev/null || :
mount --all --fstab "$2"
mount -t overlay overlay -o ro,lowerdir=inside/${view}/usr:root/usr:/usr /usr 2>/dev/null || :
cd "$1/root"
echo ready >&3
exec 3>&-
exec cat >/dev/null
`;

export type Person = {
  readonly environment: Environment;
  /** Host directories that the program always needs, whatever the user's environment is. */
  readonly folders: readonly string[];
};

/**
 * Whether `program` can be found in the session's sandbox. A program that is only on the host, or
 * missing, is run without the sandbox.
 */
export function isInView(program: string, nodeFolder: string, person: Person): boolean {
  const root = join(nodeFolder, 'root');
  const own = ownFolders(person);
  const isShown = (path: string): boolean =>
    !covered.some((folder) => isBelow(path, folder)) || own.some((folder) => isBelow(path, folder));
  const isThere = (path: string): boolean =>
    isProgram(resolveInRoot(root, path)) || (isShown(path) && isProgram(path));
  if (isAbsolute(program)) return isThere(program);
  if (program.includes('/')) return isProgram(resolve(root, program));
  const path = (person.environment['PATH'] ?? '').split(':').filter(isAbsolute);
  return path.some((folder) => isThere(join(folder, program)));
}

/** Creates the namespaces for a user's command. Rejects if the host does not allow namespaces. */
export async function showNode(plan: RootPlan, person: Person): Promise<Holder> {
  const root = join(plan.nodeFolder, 'root');
  const prepared = prepareRoot(plan, view);
  const devices = personDevices(plan.nodeFolder);
  const mounts: Mount[] = [...prepared.needed, ...devices.needed];
  const own = ownFolders(person);
  for (const folder of own.filter((one) => !covered.includes(one))) {
    mounts.push(share(folder, makeFolder(root, folder)));
  }
  // Mount the directory that contains the node's root last, because it hides the sources of the
  // other mounts.
  const tops = covered.filter((folder) => existsSync(folder) && !own.includes(folder));
  const last = tops.filter((folder) => isBelow(root, folder));
  for (const folder of [...tops.filter((one) => !last.includes(one)), ...last]) {
    mounts.push(share(makeFolder(root, folder), folder));
  }
  const table = readMountTable();
  const file = join(plan.nodeFolder, 'inside', `person-${process.pid}`);
  const files = { [file]: mounts, [`${file}.wanted`]: [...prepared.wanted, ...devices.wanted] };
  for (const [path, list] of Object.entries(files)) writeFileSync(path, fstab(list, table));
  writeFileSync(`${file}.sh`, script);
  try {
    const words = [plan.nodeFolder, file, plan.hostname];
    return await hold({ kind: 'person', script: `${file}.sh`, words, environment: {} });
  } finally {
    for (const path of [...Object.keys(files), `${file}.sh`]) rmSync(path, { force: true });
  }
}

/** Returns the user's directories that must stay visible, omitting those inside another one. */
function ownFolders({ environment, folders }: Person): readonly string[] {
  const { HOME = '', PWD = '', PATH = '' } = environment;
  const programs = PATH.split(':')
    // The node has its own programs in /opt/bin.
    .filter((folder) => folder !== '/opt/bin')
    // Keep the parent of a bin directory, because an installation needs more than its executables.
    .map((folder) => (/^[.]?bin$/.test(basename(folder)) ? dirname(folder) : folder));
  const isFolder = (path: string): boolean =>
    isAbsolute(path) && existsSync(path) && statSync(path).isDirectory();
  const found = [HOME, PWD, ...folders, ...programs]
    .filter(isFolder)
    .map((path) => resolve(path))
    // Keep only paths inside a replaced directory. The one exception is /root itself, if it is the
    // user's home.
    .filter((path) => (path === HOME && path === '/root') || isBelowAny(path));
  const all = [...new Set(found)];
  return all.filter((path) => !all.some((other) => other !== path && isBelow(path, other)));
}

function isBelowAny(path: string): boolean {
  return covered.some((folder) => path !== folder && isBelow(path, folder));
}

function isBelow(path: string, folder: string): boolean {
  return path === folder || path.startsWith(`${folder}/`);
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
