// The last lines of all logs, in blocks that do not change once they are full: the page draws each block once. Pure.
import type { LogLine } from '@corral/cluster';
import { escapeControls, splitLogLine } from '@corral/kit/page';

export type ShownLine = {
  /** Grows from line to line. */
  readonly id: number;
  readonly node: string;
  readonly clock: string;
  /** `info` where a program says nothing of it. */
  readonly level: string;
  readonly message: string;
  readonly facts: string;
};

export type Lines = {
  /** Oldest first. */
  readonly blocks: readonly (readonly ShownLine[])[];
  /** How many there ever were. */
  readonly count: number;
};

export const noLines: Lines = { blocks: [], count: 0 };
export const keptMax = 3_000;
const blockSize = 100;

export function withLines({ blocks, count }: Lines, added: readonly LogLine[]): Lines {
  const shown = added.map((line, index) => shownLine(line, count + index + 1));
  const last = blocks.at(-1) ?? [];
  const full = last.length === blockSize ? blocks : blocks.slice(0, -1);
  const open = last.length === blockSize ? shown : [...last, ...shown];
  const cut = Array.from({ length: Math.ceil(open.length / blockSize) }, (_, index) =>
    open.slice(index * blockSize, (index + 1) * blockSize),
  );
  return { blocks: [...full, ...cut].slice(-keptMax / blockSize), count: count + added.length };
}

/** The last lines with these words, in their blocks: `count` of them, and what else is in the first block. */
export function lastOf(
  { blocks }: Lines,
  words: readonly string[],
  count: number,
): readonly (readonly ShownLine[])[] {
  const found: (readonly ShownLine[])[] = [];
  let missing = count;
  for (const block of blocks.toReversed()) {
    if (missing <= 0) break;
    const fitting =
      words.length === 0 ? block.length : block.filter((line) => fits(line, words)).length;
    if (fitting > 0) found.unshift(block);
    missing -= fitting;
  }
  return found;
}

/** All words of the filter are in the line, whatever their case; so is a line without a filter. */
export function fits(
  { node, message, facts, level }: ShownLine,
  words: readonly string[],
): boolean {
  if (words.length === 0) return true;
  const text = `${node} ${level} ${message} ${facts}`.toLowerCase();
  return words.every((word) => text.includes(word));
}

export function wordsOf(filter: string): readonly string[] {
  return filter
    .toLowerCase()
    .split(/\s+/)
    .filter((word) => word !== '');
}

function shownLine({ node, text, time }: LogLine, id: number): ShownLine {
  const parts = splitLogLine(text);
  if (parts !== undefined) return { id, node, ...parts };
  const clock = time.replace(/^.*T|Z$/g, '');
  return { id, node, clock, level: 'info', message: escapeControls(text), facts: '' };
}
