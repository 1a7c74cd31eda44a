// Stores code from a working tree in a node's dev directory, one file per program. The second line
// of each file holds the code's hash, so identifying the code only takes reading the header.
import {
  chmodSync,
  closeSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createHash } from 'node:crypto';
import { basename, dirname, join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { systemErrorCode } from '@corral/kit';
import type { RuntimeKind } from '../plan/cluster-plan.js';

/**
 * The option that makes Node's stack traces name the TypeScript sources. The script
 * docker/node/usr/lib/corral/launch uses the same option.
 */
export const sourceMapsOption = '--enable-source-maps';

const sourceMapPrefix = '\n//# sourceMappingURL=data:application/json;base64,';
const headerBytes = 96;
const headerPattern = /^#!.*\n\/\/ corral dev ([0-9a-f]{12})\n/;

/**
 * Adds a header with the code's hash, and inlines the source map, because a debugger cannot read the
 * files of a container. The hash is 12 hex digits and covers only the code.
 */
export function addHashAndSourceMap(
  code: string,
  sourceMap?: { readonly mappings: string },
): { readonly text: string; readonly hash: string } {
  const hash = createHash('sha256').update(code).digest('hex').slice(0, 12);
  const text = `#!/usr/bin/env -S node ${sourceMapsOption}\n// corral dev ${hash}\n${code}`;
  if (sourceMap === undefined) return { text, hash };
  // Shift the source map down by the two header lines. In `mappings`, each semicolon skips one line.
  const json = JSON.stringify({ ...sourceMap, mappings: `;;${sourceMap.mappings}` });
  return { text: `${text}${sourceMapPrefix}${Buffer.from(json).toString('base64')}\n`, hash };
}

/**
 * Splits text from `addHashAndSourceMap` into the code and its inline source map, which is
 * empty if there is none.
 */
export function splitAtSourceMap(text: string): readonly [code: string, sourceMap: string] {
  const index = text.lastIndexOf(sourceMapPrefix);
  return index < 0 ? [text, ''] : [text.slice(0, index), text.slice(index)];
}

/** Returns the source files that are embedded in the source map of text from `addHashAndSourceMap`, by file URL. */
export function readSources(text: string): ReadonlyMap<string, string | undefined> {
  const encoded = splitAtSourceMap(text)[1].slice(sourceMapPrefix.length);
  const { sources = [], sourcesContent = [] } = JSON.parse(
    Buffer.from(encoded, 'base64').toString() || '{}',
  ) as Partial<Record<string, readonly string[]>>;
  return new Map(sources.map((url, i) => [url, sourcesContent[i]]));
}

/** Returns the hash from the header that `addHashAndSourceMap` adds, or undefined if `text` has no such header. */
export function parseCodeHash(text: string): string | undefined {
  return headerPattern.exec(text)?.[1];
}

/** Writes atomically, so that a process that starts the program sees either the old file or the new one. */
export function writeProgram(path: string, text: string): void {
  const tempPath = join(dirname(path), `.${basename(path)}.${process.pid}`);
  writeFileSync(tempPath, text);
  chmodSync(tempPath, 0o755);
  renameSync(tempPath, path);
}

export function writeCode(dir: string, program: string, text: string): void {
  const path = codePath(dir, program);
  mkdirSync(dirname(path), { recursive: true });
  writeProgram(path, text);
  const link = linkPath(dir, program);
  mkdirSync(dirname(link), { recursive: true });
  rmSync(link, { force: true });
  symlinkSync(relative(dirname(link), path), link);
}

export function removeCode(dir: string, program: string): void {
  for (const path of [linkPath(dir, program), codePath(dir, program)]) {
    rmSync(path, { force: true });
  }
}

/** Returns the directory with the development code of a cluster's discovery service. */
export function discoveryDevDir(clusterDir: string, runtime: RuntimeKind): string {
  return join(clusterDir, runtime === 'docker' ? 'discovery/dev' : 'dev');
}

/** Returns the development code of `program` in `dir`, or undefined if the node runs the installed program. */
export function readCode(dir: string, program: string): string | undefined {
  try {
    return readFileSync(codePath(dir, program), 'utf8');
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/** Returns the hash of each program in `dir`. This is cheap enough to call for every status request. */
export function listCode(dir: string): Readonly<Record<string, string>> {
  const hashes: Record<string, string> = {};
  for (const file of listFiles(dir)) {
    const match = /^([^.].*)\.mjs$/.exec(file);
    if (match?.[1] === undefined) continue;
    hashes[match[1]] = parseCodeHash(readHeader(join(dir, file))) ?? 'unknown';
  }
  return hashes;
}

/** Returns the directory to put on the PATH, which links to each program under its command name. */
export function codeBinDir(dir: string): string {
  return join(dir, 'bin');
}

function linkPath(dir: string, program: string): string {
  return join(codeBinDir(dir), program);
}

export function codePath(dir: string, program: string): string {
  return join(dir, `${program}.mjs`);
}

function listFiles(dir: string): readonly string[] {
  try {
    // Most nodes have no such directory, and an error costs far more than this check.
    if (statSync(dir, { throwIfNoEntry: false }) === undefined) return [];
    return readdirSync(dir).sort();
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return [];
    throw error;
  }
}

function readHeader(path: string): string {
  const file = openSync(path, 'r');
  try {
    const buffer = Buffer.alloc(headerBytes);
    return buffer.toString('utf8', 0, readSync(file, buffer, 0, headerBytes, 0));
  } finally {
    closeSync(file);
  }
}

/**
 * Imports the dev version of a program as a library.
 * Returns `installed` if `dir` has no such code. Rejects if the code cannot be loaded.
 */
export async function loadCode<T>(dir: string, program: string, installed: T): Promise<T> {
  const text = readCode(dir, program);
  if (text === undefined) return installed;
  process.setSourceMapsEnabled(true);
  // Add the hash to the URL so that a new version is really loaded, because Node caches modules by URL.
  const url = pathToFileURL(join(dir, `${program}.mjs`));
  return (await import(`${url.href}?${parseCodeHash(text) ?? ''}`)) as T;
}
