// The one rule for staleness. The build keeps a record of each output, with a hash of every file that it
// read and wrote. The output is current while all those files have the same content.
import { createHash } from 'node:crypto';
import { readFileSync, readdirSync, statSync } from 'node:fs';
import type { Dirent } from 'node:fs';
import { dirname, join } from 'node:path';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { replaceFile } from '../files/replace-file.js';
import { findPackages } from '../programs/workspace-packages.js';

/**
 * Maps paths, relative to the working tree, to a hash and a signature. The signature identifies the file
 * that was hashed, so that an untouched file need not be read again. A path that ends in a slash stands for
 * the names of all files below that directory. A path may also be recorded as missing.
 */
export type FileStates = Readonly<Record<string, readonly [hash: string, signature: string]>>;

export type BuildRecord<Result = unknown> = {
  /** Identifies everything besides `inputs` that affects the output, such as the build's own code. */
  readonly key: string;
  readonly inputs: FileStates;
  readonly outputs: FileStates;
  readonly result?: Result;
};

export const recordsDir = '.cache/build';

export function toRecordPath(name: string): string {
  return `${recordsDir}/${name}.json`;
}

/** Returns undefined if the output `name` was never built, or if its record is unreadable. */
export function readRecord<Result>(tree: string, name: string): BuildRecord<Result> | undefined {
  const file = join(tree, toRecordPath(name));
  return tryOrUndefined(() => JSON.parse(readFileSync(file, 'utf8')) as BuildRecord<Result>);
}

export function isCurrent(tree: string, record: BuildRecord | undefined, key: string): boolean {
  return (
    record?.key === key &&
    findChangedFile(tree, record.inputs) === undefined &&
    findChangedFile(tree, record.outputs) === undefined
  );
}

/** Returns the first path whose content differs from `states`. `prefixes` limits the search. */
export function findChangedFile(
  tree: string,
  states: FileStates,
  prefixes: readonly string[] = [''],
): string | undefined {
  return Object.keys(states).find(
    (path) => prefixes.some((prefix) => path.startsWith(prefix)) && hasChanged(tree, states, path),
  );
}

export function hasChanged(tree: string, states: FileStates, path: string): boolean {
  const [hash, signature] = states[path] ?? [];
  if (!path.endsWith('/') && signature === statFile(tree, path).signature) return false;
  return hash !== hashPath(tree, path);
}

/**
 * Call this before the build reads its first input. The returned function saves the record. An input that
 * was written in between gets a hash that matches nothing, because the build may have read either version.
 */
export function startRecord(
  tree: string,
  name: string,
  key: string,
): (build: {
  readonly inputs: Iterable<string>;
  readonly outputs: Iterable<string>;
  readonly result?: unknown;
}) => void {
  const previous = readRecord(tree, name);
  const startedAt = readFileSystemTime(tree);
  return ({ inputs, outputs, result }) => {
    const record = {
      key,
      inputs: readStates(tree, inputs, previous?.inputs, startedAt),
      outputs: readStates(tree, outputs, previous?.outputs, Infinity),
      result,
    };
    replaceFile(join(tree, toRecordPath(name)), JSON.stringify(record));
  };
}

/**
 * Hashes what decides how imports resolve: the workspace packages and the installed libraries. The key of
 * every record includes this hash.
 */
export function hashWorkspace(tree: string): string {
  const manifests = [...findPackages(tree).values()].map((dir) => `${dir}/package.json`);
  const paths = [...manifests, 'node_modules/.package-lock.json'];
  return hashContent(paths.map((path) => `${path} ${hashPath(tree, path)}`).join('\n'));
}

/** Uses SHA-1 because it is fast, and nobody chooses these files to collide. */
export function hashContent(content: string | Buffer): string {
  return createHash('sha1').update(content).digest('hex').slice(0, 24);
}

/** Lists the files below `dir`, relative to it and sorted. Hidden files are left out, such as those of editors. */
export function listFiles(dir: string): readonly string[] {
  return listEntries(dir)
    .flatMap((entry) =>
      entry.isDirectory()
        ? listFiles(`${dir}/${entry.name}`).map((path) => `${entry.name}/${path}`)
        : [entry.name],
    )
    .sort();
}

function listEntries(dir: string): readonly Dirent[] {
  const entries = tryOrUndefined(() => readdirSync(dir, { withFileTypes: true })) ?? [];
  return entries.filter(({ name }) => !name.startsWith('.') && name !== 'node_modules');
}

function readStates(
  tree: string,
  paths: Iterable<string>,
  previous: FileStates | undefined,
  changedAfterMs: number,
): FileStates {
  const states: Record<string, readonly [string, string]> = {};
  for (const path of [...paths].sort()) {
    const { signature } = statFile(tree, path);
    const known = previous?.[path];
    const isUntouched = known?.[1] === signature && !path.endsWith('/');
    const hash = isUntouched ? known[0] : hashPath(tree, path);
    // Check the time after reading, to also notice a write during the read.
    const isSettled = isUntouched || readChangeTime(tree, path) < changedAfterMs;
    states[path] = isSettled ? [hash, signature] : ['', ''];
  }
  return states;
}

/**
 * For a directory, returns when a file was last added or removed below it. For a missing file, returns the
 * last time at which it may have been removed.
 */
function readChangeTime(tree: string, path: string): number {
  if (!path.endsWith('/'))
    return statFile(tree, path).ctimeMs || (path === '.' ? 0 : readChangeTime(tree, dirname(path)));
  const times = listEntries(join(tree, path))
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => readChangeTime(tree, `${path}${name}/`));
  return Math.max(statFile(tree, path).ctimeMs, ...times);
}

function hashPath(tree: string, path: string): string {
  if (path.endsWith('/')) return hashContent(listFiles(join(tree, path)).join('\n'));
  const file = join(tree, path);
  const hashFile = (): string =>
    hashContent(readFileSync(file)) + (statSync(file).mode & 0o100 ? 'x' : '');
  return tryOrUndefined(hashFile) ?? 'missing';
}

/** Uses the change time, because programs such as `mv` and `cp -p` keep the modification time. */
function statFile(
  tree: string,
  path: string,
): { readonly signature: string; readonly ctimeMs: number } {
  const stats = tryOrUndefined(() => statSync(`${tree}/${path}`, { throwIfNoEntry: false }));
  if (stats === undefined) return { signature: 'missing', ctimeMs: 0 };
  return { signature: `${stats.ino} ${stats.size} ${stats.ctimeMs}`, ctimeMs: stats.ctimeMs };
}

/**
 * Returns a change time that is later than those of all earlier writes. The clock of a file system is
 * coarser than Node's, and may belong to another machine.
 */
function readFileSystemTime(tree: string): number {
  const path = `${recordsDir}/clock`;
  const touch = (): number => {
    replaceFile(join(tree, path), '');
    return statFile(tree, path).ctimeMs;
  };
  const first = touch();
  const deadline = performance.now() + 2_000;
  let time = first;
  while (time === first && performance.now() < deadline) time = touch();
  return time;
}
