// Tests splitting of chunked input into lines of any length.
import { expect, it } from 'vitest';
import { LineSplitter, lineBytesMax } from '../../src/text/line-splitter.js';

/** Returns a buffer whose `indexOf` reports to `onScanned` how many bytes each call scanned. */
function instrumentedChunk(text: string, onScanned: (bytes: number) => void): Buffer {
  const chunk = Buffer.from(text);
  const find = chunk.indexOf.bind(chunk) as (value: number, from: number) => number;
  const indexOf = (value: number, from: number): number => {
    const index = find(value, from);
    onScanned((index === -1 ? chunk.length : index + 1) - from);
    return index;
  };
  return Object.assign(chunk, { indexOf });
}

it('scans each byte once, however many chunks a line spans', () => {
  const splitter = new LineSplitter();
  let scannedBytes = 0;
  const push = (text: string) =>
    splitter.push(instrumentedChunk(text, (bytes) => (scannedBytes += bytes)));

  const earlyLines = Array.from({ length: 100 }, () => push('0123456789')).flat();
  const lines = push('\nnext\n');

  expect(earlyLines).toEqual([]);
  expect(lines.map(({ text }) => text.length)).toEqual([1_000, 4]);
  expect(scannedBytes).toBe(1_006);
});

it('decodes a character that is split across two chunks', () => {
  const splitter = new LineSplitter();
  const bytes = Buffer.from('né\n');

  expect(splitter.push(bytes.subarray(0, 2))).toEqual([]);
  expect(splitter.push(bytes.subarray(2))).toEqual([{ text: 'né', bytes: 4 }]);
});

it('truncates an overlong line and reports how many bytes were omitted', () => {
  const splitter = new LineSplitter();
  const longInput = Buffer.from(`${'é'.repeat(lineBytesMax / 2 + 50)}\nnext\n`);

  // The limit falls in the middle of a character.
  const [first, second] = [splitter.push(Buffer.from('x')), splitter.push(longInput)];

  expect(first).toEqual([]);
  expect(second.map(({ text }) => text)).toEqual([
    `x${'é'.repeat(lineBytesMax / 2 - 1)}… (101 more bytes of this line omitted)`,
    'next',
  ]);
});
