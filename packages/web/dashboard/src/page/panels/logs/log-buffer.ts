// A buffer of the most recent log lines. Lines are stored in blocks that never change once full, so
// that each block is rendered only once. Does no I/O.
import type { LogLine } from '@corral/cluster';
import { escapeControls, splitLogLine } from '@corral/kit/page';
import { formatTimestamp } from '../../format/time.js';

export type DisplayLine = {
  readonly id: number;
  readonly node: string;
  /** When the line was logged, formatted for display. Empty if that is unknown. */
  readonly clock: string;
  /** `info` if the program did not log a level. */
  readonly level: string;
  readonly message: string;
  /** The line's structured fields, formatted as text. */
  readonly facts: string;
};

export type LogBuffer = {
  /** Oldest first. */
  readonly blocks: readonly (readonly DisplayLine[])[];
  /** The total number of lines ever added, including dropped ones. */
  readonly count: number;
};

export const emptyLogBuffer: LogBuffer = { blocks: [], count: 0 };
export const bufferedLinesMax = 3_000;
const blockSize = 100;

export function appendLines(
  { blocks, count }: LogBuffer,
  added: readonly LogLine[],
  now: number,
): LogBuffer {
  const newLines = added.map((line, index) => toDisplayLine(line, count + index + 1, now));
  const lastBlock = blocks.at(-1) ?? [];
  const fullBlocks = lastBlock.length === blockSize ? blocks : blocks.slice(0, -1);
  const tail = lastBlock.length === blockSize ? newLines : [...lastBlock, ...newLines];
  const newBlocks = Array.from({ length: Math.ceil(tail.length / blockSize) }, (_, index) =>
    tail.slice(index * blockSize, (index + 1) * blockSize),
  );
  return {
    blocks: [...fullBlocks, ...newBlocks].slice(-bufferedLinesMax / blockSize),
    count: count + added.length,
  };
}

/**
 * Returns the blocks that hold the last `count` lines that match `terms`. The first block may hold
 * further matches.
 */
export function lastMatchingBlocks(
  { blocks }: LogBuffer,
  terms: readonly string[],
  count: number,
): readonly (readonly DisplayLine[])[] {
  const result: (readonly DisplayLine[])[] = [];
  let remaining = count;
  for (const block of blocks.toReversed()) {
    if (remaining <= 0) break;
    const matchCount =
      terms.length === 0 ? block.length : block.filter((line) => matchesFilter(line, terms)).length;
    if (matchCount > 0) result.unshift(block);
    remaining -= matchCount;
  }
  return result;
}

/** Whether the line contains every term, ignoring case. An empty filter matches all lines. */
export function matchesFilter(
  { node, message, facts: fields, level }: DisplayLine,
  terms: readonly string[],
): boolean {
  if (terms.length === 0) return true;
  const text = `${node} ${level} ${message} ${fields}`.toLowerCase();
  return terms.every((term) => text.includes(term));
}

export function parseFilter(filter: string): readonly string[] {
  return filter
    .toLowerCase()
    .split(/\s+/)
    .filter((term) => term !== '');
}

function toDisplayLine({ node, text, time }: LogLine, id: number, now: number): DisplayLine {
  const parts = splitLogLine(text) ?? { level: 'info', message: escapeControls(text), facts: '' };
  const timestamp = Date.parse(time);
  const clock = Number.isNaN(timestamp) ? '' : formatTimestamp(timestamp, now, 1);
  return { id, node, ...parts, clock };
}
