// Stores code from a working tree in a node's dev directory, with one file for each program. The
// second line of each file has the code's hash, so the code can be identified without reading all
// of it.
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
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createHash } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { systemErrorCode } from '@corral/kit';

const headBytes = 96;
const headPattern = /^#!.*\n\/\/ corral dev ([0-9a-f]{12})\n/;

/**
 * Adds a header with the code's hash, and returns the resulting file text. The hash is 12 hex
 * digits, and does not cover the header.
 */
export function stampCode(code: string): { readonly text: string; readonly hash: string } {
  const hash = createHash('sha256').update(code).digest('hex').slice(0, 12);
  return { text: `#!/usr/bin/env node\n// corral dev ${hash}\n${code}`, hash };
}

/** Returns the hash from a program's header, or undefined if the text was not stamped. */
export function hashOf(text: string): string | undefined {
  return headPattern.exec(text)?.[1];
}

/** Writes atomically, so that a process that starts the program sees either the old file or the new one. */
export function writeProgram(path: string, text: string): void {
  const staged = join(dirname(path), `.${basename(path)}.${process.pid}`);
  writeFileSync(staged, text);
  chmodSync(staged, 0o755);
  renameSync(staged, path);
}

export function writeCode(folder: string, program: string, text: string): void {
  mkdirSync(folder, { recursive: true });
  writeProgram(pathOf(folder, program), text);
  const link = linkOf(folder, program);
  mkdirSync(dirname(link), { recursive: true });
  rmSync(link, { force: true });
  symlinkSync(`../${program}.mjs`, link);
}

export function removeCode(folder: string, program: string): void {
  for (const path of [linkOf(folder, program), pathOf(folder, program)]) {
    rmSync(path, { force: true });
  }
}

/** Returns undefined if the node runs the installed program. */
export function readCode(folder: string, program: string): string | undefined {
  try {
    return readFileSync(pathOf(folder, program), 'utf8');
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/** Returns the hash of each program in `dir`. This is cheap enough to call for every status request. */
export function listCode(folder: string): Readonly<Record<string, string>> {
  const found: Record<string, string> = {};
  for (const file of filesOf(folder)) {
    const match = /^([^.].*)\.mjs$/.exec(file);
    if (match?.[1] === undefined) continue;
    found[match[1]] = hashOf(headOf(join(folder, file))) ?? 'unknown';
  }
  return found;
}

/** Returns the directory to put on the PATH, which links to each program under its command name. */
export function codeBins(folder: string): string {
  return join(folder, 'bin');
}

function linkOf(folder: string, program: string): string {
  return join(codeBins(folder), program);
}

function pathOf(folder: string, program: string): string {
  return join(folder, `${program}.mjs`);
}

function filesOf(folder: string): readonly string[] {
  try {
    return readdirSync(folder).sort();
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return [];
    throw error;
  }
}

function headOf(path: string): string {
  const file = openSync(path, 'r');
  try {
    const buffer = Buffer.alloc(headBytes);
    return buffer.toString('utf8', 0, readSync(file, buffer, 0, headBytes, 0));
  } finally {
    closeSync(file);
  }
}

/**
 * Imports a program that the daemon runs in-process (discovery, and cloudinit at boot). Returns the
 * code in `dir` if there is any, and otherwise `installed`. Rejects if the code cannot be loaded.
 */
export async function loadCode<T>(folder: string, program: string, installed: T): Promise<T> {
  const text = readCode(folder, program);
  if (text === undefined) return installed;
  // Node caches modules by URL, so the hash gives each version its own URL.
  const url = pathToFileURL(join(folder, `${program}.mjs`));
  return (await import(`${url.href}?${hashOf(text) ?? ''}`)) as T;
}
