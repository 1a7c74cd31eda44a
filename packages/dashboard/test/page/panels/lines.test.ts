// Tests the buffering and filtering of log lines.
import { describe, expect, it } from 'vitest';
import { fits, keptMax, noLines, withLines, wordsOf } from '../../../src/page/panels/logs/lines.js';
import type { Lines } from '../../../src/page/panels/logs/lines.js';

const time = '2026-01-01T10:20:30.456Z';
const plain = (text: string) => ({ node: 'n1', text, time });
const all = ({ blocks }: Lines) => blocks.flat();

describe('log buffer', () => {
  it('parses structured log lines and escapes other lines as text', () => {
    const text = JSON.stringify({ time, level: 'warn', msg: 'slow disk', ms: 120 });
    const [own, other] = all(withLines(noLines, [plain(text), plain('<b>bold</b>\u001b')]));

    const clock = '10:20:30.456';
    expect(own).toMatchObject({ clock, level: 'warn', message: 'slow disk', facts: 'ms=120' });
    expect(other).toMatchObject({ clock, level: 'info', message: '<b>bold</b>\\u001b' });
  });

  it('reuses full blocks and drops the oldest lines', () => {
    const many = Array.from({ length: 250 }, (_, index) => plain(`line ${index}`));
    const first = withLines(noLines, many);
    const second = withLines(first, many);
    expect(second.blocks.slice(0, 2)).toEqual(first.blocks.slice(0, 2));
    expect(second.blocks[0]).toBe(first.blocks[0]);

    let lines = second;
    while (lines.count < 2 * keptMax) lines = withLines(lines, many);
    expect(all(lines).length).toBeLessThanOrEqual(keptMax);
    expect(all(lines).at(-1)?.message).toBe('line 249');
  });

  it('matches a line that contains all filter terms, ignoring case', () => {
    const [line] = all(withLines(noLines, [plain('Lost the Leader')]));
    const isFound = (filter: string) => line !== undefined && fits(line, wordsOf(filter));

    expect(['', 'leader  lost', 'N1', 'leader won'].map(isFound)).toEqual([
      true,
      true,
      true,
      false,
    ]);
  });
});
