// Locates the parts of this installation. A Git clone has them in its packages, and the npm package
// `corral` has them next to this file.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import {
  ClusterError,
  builtinPrograms,
  checkSearchPathEntry,
  prependToSearchPath,
  programNamesIn,
  shellQuote,
} from '@corral/kit';
import { findPackages } from '@corral/kit/internal';
import type { Environment } from '../runtime/provider.js';

const commandNames = programNamesIn('everywhere');
/** Programs that are kept off the host's PATH, where they would shadow system commands of the same name. */
const nodeOnlyNames = programNamesIn('process nodes');

/** The paths of Corral's programs, by the file name that each has on CoreOS. */
export type ProgramPaths = Readonly<Record<string, string>>;

export type Installation = {
  /** The root directory of the installation. Undefined if none of Corral's programs were found. */
  readonly folder: string | undefined;
  /** The script that Node runs for each of Corral's programs. Missing programs are omitted. */
  readonly programs: ProgramPaths;
  /** The directory with Corral's commands, for the PATH. It omits the programs that are only for nodes. */
  readonly commands: string | undefined;
  /** The daemon's entry point. All entry points here refer to build output, never to sources. */
  readonly keeper: string;
  /** The dashboard server's entry point. */
  readonly page: string;
  /** The entry point of the worker thread that runs the client proxies. */
  readonly doors: string;
  /** The entry point of the shim that envtest starts in place of its own binaries. */
  readonly standIn: string;
  /** The bundle that a node's programs preload for disk, power and clock faults. */
  readonly machineFaults: string;
  /** The bundle that delays the packets between container nodes. */
  readonly delayProgram: string;
  /** Corral's standalone `etcd` command, which is not installed on nodes. */
  readonly etcd: string;
  /** Lists marker files. At least one of them is rewritten whenever Corral's programs change. */
  readonly marks: () => readonly string[];
};

/** Returns a string that changes whenever Corral's programs are reinstalled or rebuilt. */
export function installationFingerprint({
  marks: listMarkerFiles,
}: Pick<Installation, 'marks'>): string {
  const files = listMarkerFiles().map((file) => {
    const stats = statSync(file, { throwIfNoEntry: false });
    return `${file} ${stats?.ino} ${stats?.size} ${stats?.ctimeMs}`;
  });
  return files.join('\n');
}

/**
 * Locates this installation, which is either the npm package or a Git clone. `from` is the directory of this
 * file, which tests override.
 */
export function findInstallation(from: string = import.meta.dirname): Installation {
  return findPackage(from) ?? findClone(from);
}

/**
 * Throws ClusterError E_INSTALLATION if a program that nodes need is missing or not built, and
 * E_FOLDER_UNFIT if the programs cannot be on the nodes' PATH.
 */
export function requirePrograms(from: string = import.meta.dirname): void {
  const { programs, commands = '' } = findInstallation(from);
  checkSearchPathEntry(commands);
  const missing = commandNames.filter((name) => !isBuilt(programs[name]));
  if (missing.length === 0) return;
  const root = findAncestorDirWith(from, 'package-lock.json');
  const message = `this installation of Corral is incomplete: missing ${missing.join(', ')}`;
  throw new ClusterError('E_INSTALLATION', `${message} in ${root ?? from}`, {
    details: { missing },
    remedies: [root === undefined ? 'install Corral again' : `cd ${shellQuote(root)} && npm ci`],
  });
}

/**
 * Returns `base` with a PATH that starts with `firstDirs`, followed by Corral's programs. Throws ClusterError
 * E_FOLDER_UNFIT if one of these directories cannot be on a PATH.
 */
export function hostEnvironment(base: Environment, ...firstDirs: readonly string[]): Environment {
  const { commands = '' } = findInstallation();
  return { ...base, PATH: prependToSearchPath([...firstDirs, commands], base['PATH']) };
}

/**
 * Locates the parts of the npm package, which `npm run package` creates with one file for each program.
 * Returns undefined if `from` is not in that package.
 */
function findPackage(from: string): Installation | undefined {
  const files = [...commandNames, ...nodeOnlyNames].map(
    (name) => [name, join(from, 'programs', `${name}.mjs`)] as const,
  );
  const existing = files.filter(([, file]) => existsSync(file));
  if (existing.length === 0) return undefined;
  return {
    folder: dirname(from),
    programs: Object.fromEntries(existing),
    marks: () => existing.map(([, file]) => file),
    commands: join(from, 'bin'),
    keeper: join(from, 'keeper.js'),
    page: join(from, 'page.js'),
    doors: join(from, 'doors.js'),
    standIn: join(from, 'stand-in.js'),
    machineFaults: join(from, 'machine-faults.cjs'),
    delayProgram: join(from, 'delay-program.cjs'),
    etcd: join(from, 'programs', 'etcd.mjs'),
  };
}

/**
 * Locates the parts of a Git clone. The programs are in the workspace packages, and npm links them in the
 * root's node_modules.
 */
function findClone(from: string): Installation {
  const packages = join(from, '../../../../..');
  const bins = join('node_modules', '.bin');
  const programs: Record<string, string> = {};
  for (const { name, package: packageDir, place: location } of builtinPrograms) {
    if (location === 'component image' || location === 'installation') continue;
    // Do not rely on npm's links, which lack programs that were added after the last `npm ci`.
    const file = join('packages', packageDir, 'bin', `${name}.js`);
    const root = findAncestorDirWith(from, file);
    if (root !== undefined) programs[name] = join(root, file);
  }
  const cloneRoot = findAncestorDirWith(from, join(bins, 'etcd2'));
  // Cache the list of build info files, because each node needs it when it boots. A package that is added
  // later is missing from the list, but that package only matters once a listed package imports it.
  let buildInfoFiles: readonly string[] | undefined;
  return {
    folder: cloneRoot,
    programs,
    commands: cloneRoot === undefined ? undefined : join(cloneRoot, bins),
    // Some of these paths are bundles from tools/build/, and have no source file in src/.
    keeper: join(packages, 'harness/cluster/dist/daemon/launch-main.cjs'),
    page: join(packages, 'web/dashboard/dist/main.js'),
    doors: join(packages, 'harness/cluster/dist/nodes/client-proxy/worker-bundle.js'),
    standIn: join(packages, 'try/kubernetes/dist/envtest/shim-main.js'),
    machineFaults: join(packages, 'harness/cluster/dist/nodes/machine/machine-faults.cjs'),
    delayProgram: join(packages, 'harness/cluster/dist/nodes/docker/links/delay-program.cjs'),
    etcd: join(packages, 'kv-raft/bin/etcd.js'),
    marks: () =>
      cloneRoot === undefined ? [] : (buildInfoFiles ??= listBuildInfoFiles(cloneRoot)),
  };
}

/** Lists the .tsbuildinfo files of all packages, because programs load modules from many of them. */
function listBuildInfoFiles(root: string): readonly string[] {
  return [...findPackages(root).values()].map((dir) => join(root, dir, 'dist', '.tsbuildinfo'));
}

/**
 * Whether the program at `path` can run. In a clone, a bin file is a stub that loads build output, so that
 * output must exist too.
 */
function isBuilt(path: string | undefined): boolean {
  if (path === undefined) return false;
  const [, target] = /^(?:import|require)[ (]'(.+)'\)?;$/m.exec(readFileSync(path, 'utf8')) ?? [];
  return target === undefined || existsSync(resolve(dirname(path), target));
}

function findAncestorDirWith(from: string, file: string): string | undefined {
  for (let dir = from; ; dir = dirname(dir)) {
    if (existsSync(join(dir, file))) return dir;
    if (dir === dirname(dir)) return undefined;
  }
}

/** Removes the FLEETCTL_ variables, which would point fleetctl at the user's own fleet cluster. */
export function withoutFleetctlVariables(environment: Environment): Environment {
  return Object.fromEntries(
    Object.entries(environment).filter(([name]) => !name.startsWith('FLEETCTL_')),
  );
}
