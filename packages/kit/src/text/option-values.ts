// Parses the values of `corral` options that both the CLI and the harness read.
import { UsageError } from '../errors/usage-error.js';

export function readInteger(option: string, text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new UsageError(`${option} ${text}: expected a whole number`);
}

export function readChoice<T extends string>(
  option: string,
  text: string,
  choices: readonly T[],
): T {
  const choice = choices.find((candidate) => candidate === text);
  if (choice !== undefined) return choice;
  throw new UsageError(`${option} ${text}: expected one of: ${choices.join(', ')}`);
}

/** Parses `--port`. Returns undefined if the option was not given. Throws UsageError. */
export function readPorts(list: readonly string[] | undefined): readonly number[] | undefined {
  return list && [...new Set(list.map(readPort))];
}

function readPort(text: string): number {
  const port = Number(text);
  if (/^\d+$/.test(text) && port >= 1 && port <= 65_535) return port;
  throw new UsageError(`--port ${text}: expected a number from 1 to 65535, such as 2379`);
}
