// Finds the most recent exception in the log of one of Corral's programs. Does no I/O.
import { formatLogLine, tryOrUndefined } from '@corral/kit';

/** How much of a log to search. A member may go on logging after an exception. */
export const crashSearchLineCount = 200;

const framePattern = /^\s*at .*[\d)]( \{)?$/;
/** Before the frames of an uncaught exception, Node prints its location, the source line, a caret and the message. */
const preambleLineCount = 4;
const crashLinesMax = 20;

type LogEntry = { readonly time?: string; readonly stack?: string };

/**
 * Returns the lines of the last exception, whether it was logged or Node printed it. Returns
 * undefined if there is none after the wall time `sinceMs`.
 */
export function findCrash(lines: readonly string[], sinceMs = 0): readonly string[] | undefined {
  const entries = lines.map(parseEntry);
  const lastOldIndex = entries.findLastIndex((entry) => Date.parse(entry?.time ?? '') < sinceMs);
  const index = lines.findLastIndex(
    (line, i) => entries[i]?.stack !== undefined || framePattern.test(line),
  );
  if (index <= lastOldIndex) return undefined;
  if (entries[index] !== undefined) return formatLogLine(lines[index] ?? '').split('\n');
  const isBoundary = (line: string, i: number): boolean =>
    i < index && (entries[i] !== undefined || line.startsWith('Node.js v'));
  const output = lines.slice(lines.findLastIndex(isBoundary) + 1, index + 1).filter(Boolean);
  const start = Math.max(
    0,
    output.findIndex((line) => framePattern.test(line)) - preambleLineCount,
  );
  return output.slice(start, start + crashLinesMax);
}

function parseEntry(line: string): LogEntry | undefined {
  return line.startsWith('{"') ? tryOrUndefined(() => JSON.parse(line) as LogEntry) : undefined;
}
