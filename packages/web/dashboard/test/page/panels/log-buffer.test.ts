import { describe, expect, it } from 'vitest';
import {
  matchesFilter,
  bufferedLinesMax,
  emptyLogBuffer,
  appendLines,
  parseFilter,
} from '../../../src/page/panels/logs/log-buffer.js';
import type { LogBuffer } from '../../../src/page/panels/logs/log-buffer.js';

const time = '2026-01-01T10:20:30.456Z';
const now = Date.parse(time);
const logLine = (text: string) => ({ node: 'n1', text, time });
const allLines = ({ blocks }: LogBuffer) => blocks.flat();

describe('log buffer', () => {
  it('parses structured log lines and escapes other lines as text', () => {
    const text = JSON.stringify({ time, level: 'warn', msg: 'slow disk', ms: 120 });
    const [structured, unstructured] = allLines(
      appendLines(emptyLogBuffer, [logLine(text), logLine('<b>bold</b>\u001b')], now),
    );

    const clock = '10:20:30.456';
    expect(structured).toMatchObject({
      clock,
      level: 'warn',
      message: 'slow disk',
      facts: 'ms=120',
    });
    expect(unstructured).toMatchObject({ clock, level: 'info', message: '<b>bold</b>\\u001b' });
  });

  it('reuses full blocks when appending, and drops the oldest lines at the limit', () => {
    const batch = Array.from({ length: 250 }, (_, index) => logLine(`line ${index}`));
    const first = appendLines(emptyLogBuffer, batch, now);
    const second = appendLines(first, batch, now);
    expect(second.blocks.slice(0, 2)).toEqual(first.blocks.slice(0, 2));
    expect(second.blocks[0]).toBe(first.blocks[0]);

    let lines = second;
    while (lines.count < 2 * bufferedLinesMax) lines = appendLines(lines, batch, now);
    expect(allLines(lines).length).toBeLessThanOrEqual(bufferedLinesMax);
    expect(allLines(lines).at(-1)?.message).toBe('line 249');
  });

  it('matches a line that contains all filter terms, ignoring case', () => {
    const [line] = allLines(appendLines(emptyLogBuffer, [logLine('Lost the Leader')], now));
    const matches = (filter: string) =>
      line !== undefined && matchesFilter(line, parseFilter(filter));

    expect(['', 'leader  lost', 'N1', 'leader won'].map(matches)).toEqual([
      true,
      true,
      true,
      false,
    ]);
  });
});
