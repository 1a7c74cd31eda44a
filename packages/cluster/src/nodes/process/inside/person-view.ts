// The view of a person's program on a node: the node's folders in place of those of the machine, and in
// between what is the person's own: the home, the working folder, and whatever PATH leads to.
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

/** Folders that a node has of its own; all others are the machine's, as is its list of processes. */
const covered = ['/etc', '/var', '/run', '/opt', '/srv', '/home', '/root', '/tmp'];

/** Its programs, below the node's folder `inside`. */
const view = 'person';

/** The overlay comes last: it has a node of its own, where the machine's is taken from. */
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
  /** Folders of this machine that the program needs whatever the person does. */
  readonly folders: readonly string[];
};

/**
 * True for a program that the view shows. What is the machine's alone, or nowhere, is run as if there
 * was no node.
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

/** Rejects where this machine gives no name spaces. */
export async function showNode(plan: RootPlan, person: Person): Promise<Holder> {
  const root = join(plan.nodeFolder, 'root');
  const prepared = prepareRoot(plan, view);
  const devices = personDevices(plan.nodeFolder);
  const mounts: Mount[] = [...prepared.needed, ...devices.needed];
  const own = ownFolders(person);
  for (const folder of own.filter((one) => !covered.includes(one))) {
    mounts.push(share(folder, makeFolder(root, folder)));
  }
  // The folder that leads to the node itself comes last: what is below it is mounted by then.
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

/** Without those that lie in another one of them. */
function ownFolders({ environment, folders }: Person): readonly string[] {
  const { HOME = '', PWD = '', PATH = '' } = environment;
  const programs = PATH.split(':')
    // A node has its own programs there.
    .filter((folder) => folder !== '/opt/bin')
    // An installation at one place has more than its programs there.
    .map((folder) => (/^[.]?bin$/.test(basename(folder)) ? dirname(folder) : folder));
  const isFolder = (path: string): boolean =>
    isAbsolute(path) && existsSync(path) && statSync(path).isDirectory();
  const found = [HOME, PWD, ...folders, ...programs]
    .filter(isFolder)
    .map((path) => resolve(path))
    // Among the folders that a node has itself only root's home can be the person's.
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
