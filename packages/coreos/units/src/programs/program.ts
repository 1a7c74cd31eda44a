// The context, argument parsing and error handling shared by a node's `systemctl` and `journalctl`
// programs.
import { hostname } from 'node:os';
import { parseArgs } from 'node:util';
import { errorMessage, parseArgsErrorMessage, stackSuffix, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { NodeControl } from '../control/node-control.js';
import { findControlSocket, createControlClient } from '../control/open-control.js';
import { globToRegExp } from '../files/glob.js';
import { isUnitName } from '../files/unit-name.js';

export type ProgramContext = {
  readonly control: NodeControl;
  readonly hostname: string;
  readonly clock: Clock;
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
};

/** Connects a program to the node that it runs on. Returns undefined if it is not running on a process node. */
export function createProgramContext({
  env,
  stdout,
  stderr,
}: NodeJS.Process): ProgramContext | undefined {
  const path = findControlSocket(env);
  if (path === undefined) return undefined;
  return {
    control: createControlClient(path),
    hostname: hostname(),
    clock: systemClock,
    stdout: (text) => void stdout.write(text),
    stderr: (text) => void stderr.write(text),
  };
}

export const notOnNodeMessage = 'this program works only inside a Corral process node';

type Option = {
  readonly type: 'string' | 'boolean';
  readonly short?: string;
  readonly multiple?: boolean;
};
type Options = Readonly<Record<string, Option>>;

export type ParsedOptions<T extends Options> = {
  readonly [Name in keyof T]?: T[Name] extends { readonly multiple: true }
    ? readonly string[]
    : T[Name] extends { readonly type: 'boolean' }
      ? boolean
      : string;
};

export class UsageError extends Error {}

/** Parses options and positional arguments. Throws UsageError if they are invalid. */
export function parseCommandLine<const T extends Options>(
  args: readonly string[],
  options: T,
): { readonly values: ParsedOptions<T>; readonly positionals: readonly string[] } {
  try {
    const parsed = parseArgs({ args: [...args], options, allowPositionals: true });
    return { values: parsed.values, positionals: parsed.positionals };
  } catch (error) {
    throw new UsageError(parseArgsErrorMessage(error), { cause: error });
  }
}

/**
 * Returns the exit code of `run`. If it throws, prints the error to stderr and returns 1. Usage
 * errors are prefixed with the program's `name`.
 */
export async function runReportingErrors(
  name: string,
  { stderr }: ProgramContext,
  run: () => Promise<number>,
): Promise<number> {
  try {
    return await run();
  } catch (error) {
    stderr(
      `${error instanceof UsageError ? `${name}: ` : ''}${errorMessage(error)}${stackSuffix(error)}\n`,
    );
    return 1;
  }
}

/** Completes a name such as `web` to `web.service`. */
export function toUnitName(arg: string): string {
  const name = arg.startsWith('/') ? arg.slice(arg.lastIndexOf('/') + 1) : arg;
  return isUnitName(name) || isPattern(name) ? name : `${name}.service`;
}

function isPattern(arg: string): boolean {
  return /[*?[]/.test(arg);
}

/** Returns the unit names in `args`, with each pattern expanded to its matches in `knownNames`. */
export function expandNames(
  args: readonly string[],
  knownNames: readonly string[],
): readonly string[] {
  const names = args.map(toUnitName).flatMap((name) => {
    if (!isPattern(name)) return [name];
    const pattern = globToRegExp(name);
    return knownNames.filter((knownName) => isUnitName(knownName) && pattern.test(knownName));
  });
  return [...new Set(names)];
}
