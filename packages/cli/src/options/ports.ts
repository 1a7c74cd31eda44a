// Parses `--port`.
import { UsageError } from '../render/error.js';

/** Returns undefined if the option was not given. Throws UsageError. */
export function readPorts(list: readonly string[] | undefined): readonly number[] | undefined {
  return list && [...new Set(list.map(readPort))];
}

function readPort(text: string): number {
  const port = Number(text);
  if (/^\d+$/.test(text) && port >= 1 && port <= 65_535) return port;
  throw new UsageError(`--port ${text}: expected a number from 1 to 65535, such as 2379`);
}
