// Verifies that the user's nemesis command can be run before any fault is injected, and explains
// why if it cannot.
import { spawnSync } from 'node:child_process';
import { accessSync, closeSync, constants, openSync, readSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { ClusterError, shellQuote } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { CommandOptions } from './command.js';

/** Matches a first word that is unquoted or entirely quoted. Anything more complex is left to the shell. */
const firstWord = /^(?:([\w./+-]+)|'([^']+)'|"([^"$`\\]+)")(?=\s|$)/;

type Trouble = { readonly why: string; readonly remedy: Remedy };

/** Throws `ClusterError` E_CONFIG if the command cannot be run. */
export function checkCommand(options: Omit<CommandOptions, 'log'>): void {
  const command = options.command.trim();
  const [, plain, single, double] = firstWord.exec(command) ?? [];
  const word = plain ?? single ?? double;
  if (word === undefined && command !== '') return;
  const trouble = troubleOf(word ?? '', options);
  if (trouble === undefined) return;
  const { why, remedy } = (trouble === missing && withBlanks(command, options)) || trouble;
  const message = `cannot run the nemesis command "${options.command}": ${why}`;
  throw new ClusterError('E_CONFIG', message, { remedies: [remedy] });
}

const missing: Trouble = {
  why: 'no such command or file',
  remedy: 'use a command that a shell can run: --nemesis ./break.sh (after chmod +x break.sh)',
};

function troubleOf(
  word: string,
  { folder = '.', environment }: Omit<CommandOptions, 'log'>,
): Trouble | undefined {
  if (!word.includes('/')) {
    const how = { env: environment, cwd: folder };
    const isKnown = spawnSync('/bin/sh', ['-c', 'command -v "$0"', word], how).status === 0;
    return word !== '' && isKnown ? undefined : missing;
  }
  const file = resolve(folder, word);
  if (!isFile(file)) return missing;
  try {
    accessSync(file, constants.X_OK);
  } catch {
    return { why: `${word} is not executable`, remedy: `chmod +x ${shellQuote(word)}` };
  }
  if (!/^#!.*\r(\n|$)/.test(beginningOf(file))) return undefined;
  return {
    why: `the first line of ${word} ends with CR (Windows line endings), so its interpreter cannot be found`,
    remedy: `sed -i 's/\\r$//' ${shellQuote(word)}`,
  };
}

/** Detects a path with spaces, which the shell would split into several words. */
function withBlanks(
  command: string,
  { folder = '.' }: Pick<CommandOptions, 'folder'>,
): Trouble | undefined {
  const ends = [...command.matchAll(/\s+|$/g)].map(({ index }) => index).slice(1);
  const path = ends
    .map((end) => command.slice(0, end))
    .find((start) => isFile(resolve(folder, start)));
  if (path === undefined) return undefined;
  const quoted = `${shellQuote(path.includes('/') ? path : `./${path}`)}${command.slice(path.length)}`;
  return {
    why: 'a path with spaces needs quotes inside the value',
    remedy: `--nemesis ${/["$`\\!]/.test(quoted) ? shellQuote(quoted) : `"${quoted}"`}`,
  };
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}

/** Returns the first bytes of a file, or '' if it is executable but not readable. */
function beginningOf(file: string): string {
  const bytes = Buffer.alloc(256);
  try {
    const opened = openSync(file, 'r');
    try {
      return bytes.toString('latin1', 0, readSync(opened, bytes));
    } finally {
      closeSync(opened);
    }
  } catch {
    return '';
  }
}
