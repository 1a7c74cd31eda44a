// Tests the buffering and filtering of log lines.
import { describe, expect, it } from 'vitest';
import { fits, keptMax, noLines, withLines, wordsOf } from '../../../src/page/panels/logs/lines.js';
import type { Lines } from '../../../src/page/panels/logs/lines.js';

const time = '2026-01-01T10:20:30.456Z';
const logLine = (text: string) => ({ node: 'n1', text, time });
const allLines = ({ blocks }: Lines) => blocks.flat();

describe('log buffer', () => {
  it('parses structured log lines and escapes other lines as text', () => {
    const text = JSON.stringify({ time, level: 'warn', msg: 'slow disk', ms: 120 });
    const [structured, unstructured] = allLines(
      withLines(noLines, [logLine(text), logLine('<b>bold</b>\u001b')]),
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

  it('reuses full blocks and drops the oldest lines', () => {
    const batch = Array.from({ length: 250 }, (_, index) => logLine(`line ${index}`));
    const first = withLines(noLines, batch);
    const second = withLines(first, batch);
    expect(second.blocks.slice(0, 2)).toEqual(first.blocks.slice(0, 2));
    expect(second.blocks[0]).toBe(first.blocks[0]);

    let lines = second;
    while (lines.count < 2 * keptMax) lines = withLines(lines, batch);
    expect(allLines(lines).length).toBeLessThanOrEqual(keptMax);
    expect(allLines(lines).at(-1)?.message).toBe('line 249');
  });

  it('matches a line that contains all filter terms, ignoring case', () => {
    const [line] = allLines(withLines(noLines, [logLine('Lost the Leader')]));
    const matches = (filter: string) => line !== undefined && fits(line, wordsOf(filter));

    expect(['', 'leader  lost', 'N1', 'leader won'].map(matches)).toEqual([
      true,
      true,
      true,
      false,
    ]);
  });
});
