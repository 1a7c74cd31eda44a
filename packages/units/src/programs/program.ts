// What the programs `systemctl` and `journalctl` of a node share: their surroundings, words and errors.
import { hostname } from 'node:os';
import { parseArgs } from 'node:util';
import { argumentsMessage, errorMessage, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { NodeControl } from '../control/node-control.js';
import { findControl, openControl } from '../control/open-control.js';
import { patternOf } from '../files/glob.js';
import { isUnitName } from '../files/unit-name.js';

export type Surroundings = {
  readonly control: NodeControl;
  readonly hostname: string;
  readonly clock: Clock;
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
};

/** Those of a program that runs on a node; undefined where there is no such node. */
export function surroundingsOf({ env, stdout, stderr }: NodeJS.Process): Surroundings | undefined {
  const path = findControl(env);
  if (path === undefined) return undefined;
  return {
    control: openControl(path),
    hostname: hostname(),
    clock: systemClock,
    stdout: (text) => void stdout.write(text),
    stderr: (text) => void stderr.write(text),
  };
}

export const noNode = 'this program works only inside a Corral process node';

type Option = {
  readonly type: 'string' | 'boolean';
  readonly short?: string;
  readonly multiple?: boolean;
};
type Options = Readonly<Record<string, Option>>;

/** What the options of a command line say, by their names. */
export type Values<T extends Options> = {
  readonly [Name in keyof T]?: T[Name] extends { readonly multiple: true }
    ? readonly string[]
    : T[Name] extends { readonly type: 'boolean' }
      ? boolean
      : string;
};

/** A command line that the program does not take. */
export class UsageError extends Error {}

/** Throws UsageError. */
export function parseWords<const T extends Options>(
  words: readonly string[],
  options: T,
): { readonly values: Values<T>; readonly positionals: readonly string[] } {
  try {
    const parsed = parseArgs({ args: [...words], options, allowPositionals: true });
    return { values: parsed.values, positionals: parsed.positionals };
  } catch (error) {
    throw new UsageError(argumentsMessage(error), { cause: error });
  }
}

/** The exit code. Whatever is thrown is told on stderr, as by the program NAME. */
export async function runProgramOf(
  name: string,
  { stderr }: Surroundings,
  run: () => Promise<number>,
): Promise<number> {
  try {
    return await run();
  } catch (error) {
    stderr(`${error instanceof UsageError ? `${name}: ` : ''}${errorMessage(error)}\n`);
    return 1;
  }
}

/** `web` is `web.service`. */
export function unitNameOf(word: string): string {
  const name = word.startsWith('/') ? word.slice(word.lastIndexOf('/') + 1) : word;
  return isUnitName(name) || isPattern(name) ? name : `${name}.service`;
}

function isPattern(word: string): boolean {
  return /[*?[]/.test(word);
}

/** The names that are given, and those in `knownNames` that a pattern means. */
export function expandNames(words: readonly string[], known: readonly string[]): readonly string[] {
  const names = words.map(unitNameOf).flatMap((name) => {
    if (!isPattern(name)) return [name];
    const pattern = patternOf(name);
    return known.filter((one) => isUnitName(one) && pattern.test(one));
  });
  return [...new Set(names)];
}
