// Where the parts of this installation lie: in a clone as git has them, in the package `corral` beside
// this very file. Nothing else looks for its own place.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import {
  ClusterError,
  builtinPrograms,
  packageNames,
  programNamesIn,
  shellQuote,
} from '@corral/kit';
import type { Environment } from '../runtime/provider.js';

const names = programNamesIn('everywhere');
/** No commands of this machine, whose own have the same names. */
const namesOnNodes = programNamesIn('process nodes');

/** Our programs by the name of their file at their CoreOS path. */
export type OwnPrograms = Readonly<Record<string, string>>;

export type Installation = {
  /** Holds everything of it; undefined where no program of ours is to be found. */
  readonly folder: string | undefined;
  /** Our own programs by name, as Node runs them; those that are not there are left out. */
  readonly programs: OwnPrograms;
  /** The folder with the same programs as commands, for PATH. */
  readonly commands: string | undefined;
  /** The program that holds a cluster, always the built one. */
  readonly keeper: string;
  /** The program that serves a cluster's page, likewise. */
  readonly page: string;
  /** The thread of the addresses for clients, likewise. */
  readonly doors: string;
  /** What envtest starts in place of its programs, likewise. */
  readonly standIn: string;
  /** Our `etcd`, which is on no node. */
  readonly etcd: string;
  /** Files of which one is written anew when our programs change. */
  readonly marks: () => readonly string[];
};

/** The same text as long as nobody has installed or built our programs anew. */
export function stateOf({ marks }: Pick<Installation, 'marks'>): string {
  const files = marks().map((file) => {
    const facts = statSync(file, { throwIfNoEntry: false });
    return `${file} ${facts?.ino} ${facts?.size} ${facts?.ctimeMs}`;
  });
  return files.join('\n');
}

/** `from` is the folder of this file, or stands for it in a test. */
export function findInstallation(from: string = import.meta.dirname): Installation {
  return findPackage(from) ?? findClone(from);
}

/** Throws ClusterError E_INSTALLATION where a program that nodes need is not there, or not built. */
export function requirePrograms(from: string = import.meta.dirname): void {
  const { programs } = findInstallation(from);
  const missing = names.filter((name) => !isWhole(programs[name]));
  if (missing.length === 0) return;
  const top = findAbove(from, 'package-lock.json');
  const message = `this installation of Corral is incomplete: missing ${missing.join(', ')}`;
  throw new ClusterError('E_INSTALLATION', `${message} in ${top ?? from}`, {
    details: { missing },
    remedies: [top === undefined ? 'install Corral again' : `cd ${shellQuote(top)} && npm ci`],
  });
}

/** PATH with our own programs in front, after those in `first`, for what is run on this machine. */
export function machineEnvironment(base: Environment, first?: string): Environment {
  const { commands } = findInstallation();
  const path = [first, commands, base['PATH']].filter((one) => one !== undefined).join(':');
  return { ...base, PATH: path };
}

/** The package has one file for each program; `npm run package` lays it out. */
function findPackage(from: string): Installation | undefined {
  const files = [...names, ...namesOnNodes].map(
    (name) => [name, join(from, 'programs', `${name}.mjs`)] as const,
  );
  const there = files.filter(([, file]) => existsSync(file));
  if (there.length === 0) return undefined;
  return {
    folder: dirname(from),
    programs: Object.fromEntries(there),
    marks: () => there.map(([, file]) => file),
    commands: join(from, 'bin'),
    keeper: join(from, 'keeper.js'),
    page: join(from, 'page.js'),
    doors: join(from, 'doors.js'),
    standIn: join(from, 'stand-in.js'),
    etcd: join(from, 'programs', 'etcd.mjs'),
  };
}

/** A clone has the programs in its packages; npm links them in node_modules of its top folder. */
function findClone(from: string): Installation {
  const packages = join(from, '..', '..', '..', '..');
  const bins = join('node_modules', '.bin');
  const programs: Record<string, string> = {};
  for (const { name, package: home, place } of builtinPrograms) {
    if (place === 'component image' || place === 'installation') continue;
    // Not by the links of npm, which lack what is newer than the last `npm ci`.
    const file = join('packages', home, 'bin', `${name}.js`);
    const folder = findAbove(from, file);
    if (folder !== undefined) programs[name] = join(folder, file);
  }
  const folder = findAbove(from, join(bins, 'etcd2'));
  return {
    folder,
    programs,
    commands: folder === undefined ? undefined : join(folder, bins),
    keeper: join(packages, 'cluster', 'dist', 'keeper', 'launch-keeper-main.cjs'),
    page: join(packages, 'dashboard', 'dist', 'main.js'),
    doors: join(packages, 'cluster', 'dist', 'nodes', 'doors', 'doors.worker.js'),
    standIn: join(packages, 'kubernetes', 'dist', 'envtest', 'stand-in-main.js'),
    etcd: join(packages, 'kv-raft', 'bin', 'etcd.js'),
    marks: () => (folder === undefined ? [] : buildMarks(folder)),
  };
}

/** The compiler's own notes: programs load modules of many packages. */
function buildMarks(tree: string): readonly string[] {
  return packageNames(tree).map((name) => join(tree, 'packages', name, 'dist', '.tsbuildinfo'));
}

/** A bin of a clone is a stub that loads what the build makes. */
function isWhole(path: string | undefined): boolean {
  if (path === undefined) return false;
  const [, built] = /^(?:import|require)[ (]'(.+)'\)?;$/m.exec(readFileSync(path, 'utf8')) ?? [];
  return built === undefined || existsSync(resolve(dirname(path), built));
}

/** The nearest folder, `from` or above it, that has such a file. */
function findAbove(from: string, file: string): string | undefined {
  for (let folder = from; ; folder = dirname(folder)) {
    if (existsSync(join(folder, file))) return folder;
    if (folder === dirname(folder)) return undefined;
  }
}

/** Variables of a person's machine lead to its own fleet. */
export function withoutFleetctl(environment: Environment): Environment {
  return Object.fromEntries(
    Object.entries(environment).filter(([name]) => !name.startsWith('FLEETCTL_')),
  );
}
