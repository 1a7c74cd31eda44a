// Locates the parts of this installation. They are in dist/, both in a Git clone and in the npm package.
import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  ClusterError,
  builtinPrograms,
  checkSearchPathEntry,
  prependToSearchPath,
  programNamesIn,
  shellQuote,
  tryOrUndefined,
} from '@corral/kit';
import type { BuiltinProgram } from '@corral/kit';
import type { Environment } from '../runtime/provider.js';

const commandNames = programNamesIn('everywhere');
const nodePrograms = builtinPrograms.filter(
  ({ place }) => place === 'everywhere' || place === 'process nodes',
);
/** The build starts each bundle with a hash of its code. */
const bundleHeaderBytes = 64;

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
  /** The bundle that shares image layers between container nodes. */
  readonly layerProgram: string;
  /** Corral's standalone `etcd` command, which is not installed on nodes. */
  readonly etcd: string;
  /** Lists the bundles of `programs`. */
  readonly marks: () => readonly string[];
};

/** Returns a string that changes whenever the code of Corral's programs does. */
export function installationFingerprint({
  marks: listBundles,
}: Pick<Installation, 'marks'>): string {
  return listBundles().map(identifyBundle).join('\n');
}

/** Identifies the code in `file` without reading all of it. Returns undefined if the file is missing. */
export function identifyBundle(file: string): string | undefined {
  const descriptor = tryOrUndefined(() => openSync(file, 'r'));
  if (descriptor === undefined) return undefined;
  try {
    const header = Buffer.alloc(bundleHeaderBytes);
    readSync(descriptor, header);
    return `${fstatSync(descriptor).size} ${header.toString('hex')}`;
  } finally {
    closeSync(descriptor);
  }
}

/** Returns the file with the code of the program that Node starts from `script`. */
export function toBundlePath(script: string): string {
  return script.replace(/\/start\.cjs$/, '/main.cjs');
}

/**
 * Locates this installation, which is either the npm package or a Git clone. `from` is the directory of this
 * file, which tests override.
 */
export function findInstallation(from: string = import.meta.dirname): Installation {
  const dist = findDistDir(from);
  const locateScript = ({
    name,
    isCompiled,
  }: Pick<BuiltinProgram, 'name' | 'isCompiled'>): string =>
    join(dist, 'programs', isCompiled === true ? `${name}/start.cjs` : `${name}.mjs`);
  const programs = nodePrograms
    .map((program) => [program.name, locateScript(program)] as const)
    .filter(([, script]) => existsSync(script) && existsSync(toBundlePath(script)));
  const isFound = programs.length > 0;
  return {
    folder: isFound ? dirname(dist) : undefined,
    programs: Object.fromEntries(programs),
    marks: () => programs.map(([, script]) => toBundlePath(script)),
    commands: isFound ? join(dist, 'bin') : undefined,
    keeper: join(dist, 'programs/daemon/start.cjs'),
    page: join(dist, 'programs/corral/page.cjs'),
    doors: join(dist, 'doors.js'),
    standIn: join(dist, 'stand-in.js'),
    machineFaults: join(dist, 'machine-faults.cjs'),
    delayProgram: join(dist, 'delay-program.cjs'),
    layerProgram: join(dist, 'layer-program.cjs'),
    etcd: locateScript({ name: 'etcd', isCompiled: true }),
  };
}

/**
 * Throws ClusterError E_INSTALLATION if a program that nodes need is missing or not built, and
 * E_FOLDER_UNFIT if the programs cannot be on the nodes' PATH.
 */
export function requirePrograms(from: string = import.meta.dirname): void {
  const { programs, commands = '' } = findInstallation(from);
  checkSearchPathEntry(commands);
  const missing = commandNames.filter((name) => programs[name] === undefined);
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

/** A bundle sees dist/ as its directory. An unbundled module is somewhere in a clone. */
function findDistDir(from: string): string {
  if (existsSync(join(from, 'programs'))) return from;
  const clone = findAncestorDirWith(from, 'packages/kv-raft/package.json');
  return clone === undefined ? from : join(clone, 'dist');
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
