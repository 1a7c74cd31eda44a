// Verifies, before any fault is injected, that the user's nemesis command can be run.
import { spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  ClusterError,
  isExecutableFile,
  readFileStart,
  shellQuote,
  tryOrUndefined,
} from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { CommandOptions } from './command.js';

/**
 * Matches the command's executable if it is a plain or fully quoted word. Commands that start with
 * other shell syntax are not validated.
 */
const executablePattern = /^(?:([\w./+-]+)|'([^']+)'|"([^"$`\\]+)")(?=\s|$)/;

type Problem = { readonly reason: string; readonly remedy: Remedy };

/** Throws `ClusterError` E_CONFIG if the command cannot be run. */
export function validateCommand(options: Omit<CommandOptions, 'log'>): void {
  const command = options.command.trim();
  const [, unquoted, singleQuoted, doubleQuoted] = executablePattern.exec(command) ?? [];
  const executable = unquoted ?? singleQuoted ?? doubleQuoted;
  if (executable === undefined && command !== '') return;
  const problem = findProblem(executable ?? '', options);
  if (problem === undefined) return;
  const { reason, remedy } =
    (problem === notFound && findUnquotedPath(command, options)) || problem;
  const message = `cannot run the nemesis command "${options.command}": ${reason}`;
  throw new ClusterError('E_CONFIG', message, { remedies: [remedy] });
}

const notFound: Problem = {
  reason: 'no such command or file',
  remedy: 'use a command that a shell can run: --nemesis ./break.sh (after chmod +x break.sh)',
};

function findProblem(
  executable: string,
  { folder: cwd = '.', environment }: Omit<CommandOptions, 'log'>,
): Problem | undefined {
  if (!executable.includes('/')) {
    const spawnOptions = { env: environment, cwd };
    const isFound =
      spawnSync('/bin/sh', ['-c', 'command -v "$0"', executable], spawnOptions).status === 0;
    return executable !== '' && isFound ? undefined : notFound;
  }
  const file = resolve(cwd, executable);
  if (!isFile(file)) return notFound;
  if (!isExecutableFile(file)) {
    return {
      reason: `${executable} is not executable`,
      remedy: `chmod +x ${shellQuote(executable)}`,
    };
  }
  if (!/^#!.*\r(\n|$)/.test(tryOrUndefined(() => readFileStart(file)) ?? '')) return undefined;
  return {
    reason: `the first line of ${executable} ends with CR (Windows line endings), so its interpreter cannot be found`,
    remedy: `perl -pi -e 's/\\r$//' ${shellQuote(executable)}`,
  };
}

/** Detects a path with spaces, which the shell would split into several words. */
function findUnquotedPath(
  command: string,
  { folder: cwd = '.' }: Pick<CommandOptions, 'folder'>,
): Problem | undefined {
  const wordEnds = [...command.matchAll(/\s+|$/g)].map(({ index }) => index).slice(1);
  const path = wordEnds
    .map((end) => command.slice(0, end))
    .find((prefix) => isFile(resolve(cwd, prefix)));
  if (path === undefined) return undefined;
  const quoted = `${shellQuote(path.includes('/') ? path : `./${path}`)}${command.slice(path.length)}`;
  return {
    reason: 'a path with spaces needs quotes inside the value',
    remedy: `--nemesis ${/["$`\\!]/.test(quoted) ? shellQuote(quoted) : `"${quoted}"`}`,
  };
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}
