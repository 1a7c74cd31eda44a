import { appendFileSync, renameSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { formatDropNotice, rotateLog, toLogFiles } from '@corral/kit';
import type { LogLine } from '../../../src/nodes/access/log-lines.js';
import { openLogFile } from '../../../src/nodes/process/log-file.js';
import { LogTail } from '../../../src/nodes/process/log-tail.js';
import { createTempDir } from '../../support/temp-dir.js';

const texts = (lines: readonly LogLine[]): string[] => lines.map(({ text }) => text);
const tempLogPath = (): string => join(createTempDir(), 'a.log');
describe('LogTail', () => {
  it('holds back a partial line that ends inside a multibyte character', async () => {
    const file = tempLogPath();
    const tail = new LogTail('n1', file);
    const lineBytes = Buffer.from('né\n');

    writeFileSync(file, Buffer.concat([Buffer.from('one\n'), lineBytes.subarray(0, 2)]));
    const first = await tail.more();
    appendFileSync(file, lineBytes.subarray(2));
    const second = await tail.more();

    expect([texts(first), texts(second), texts(await tail.more())]).toEqual([['one'], ['né'], []]);
  });

  it('waits for a file that does not exist yet', async () => {
    const file = tempLogPath();
    const tail = new LogTail('n1', file);

    const before = await tail.more();
    const wasSeen = tail.seen;
    writeFileSync(file, 'late\n');

    expect([before, wasSeen]).toEqual([[], false]);
    expect(texts(await tail.more())).toEqual(['late']);
    expect(tail.seen).toBe(true);
  });

  it('starts over if the file is truncated or replaced', async () => {
    const file = tempLogPath();
    const tail = new LogTail('n1', file);
    writeFileSync(file, 'a long first line\n');
    await tail.more();

    writeFileSync(file, 'cut\n');
    const afterTruncation = await tail.more();
    writeFileSync(`${file}.new`, 'replaced by more\n');
    renameSync(`${file}.new`, file);

    expect([texts(afterTruncation), texts(await tail.more())]).toEqual([
      ['cut'],
      ['replaced by more'],
    ]);
  });

  it('returns an unterminated last line from `remainder()`', async () => {
    const file = tempLogPath();
    const tail = new LogTail('n1', file);
    writeFileSync(file, 'whole\nhalf');

    await tail.more();

    expect(texts(tail.remainder())).toEqual(['half']);
    expect(tail.remainder()).toEqual([]);
  });
});

describe('LogTail on a rotated log', () => {
  it('follows across rotations without losing or repeating a line', async () => {
    const file = tempLogPath();
    const tail = new LogTail('n1', file);
    const lines = Array.from({ length: 100 }, (_, i) => `line ${i}`);
    const received: string[] = [];

    // The pieces end in the middle of lines.
    for (const [i, piece] of `${lines.join('\n')}\n`.match(/[^]{1,11}/g)!.entries()) {
      appendFileSync(file, piece);
      if (i % 3 === 0) rotateLog(file, 64);
      if (i % 2 === 0) received.push(...texts(await tail.more()));
    }

    expect([...received, ...texts(await tail.more())]).toEqual(lines);
  });

  it('reports the bytes that a slow reader and a new reader have missed', async () => {
    const file = tempLogPath();
    const tail = new LogTail('n1', file);
    writeFileSync(file, 'one\n');
    await tail.more();

    appendFileSync(file, 'two\nthree\n');
    rotateLog(file, 6);

    expect(texts(await tail.more())).toEqual([formatDropNotice(4), 'three']);
    expect(texts(await new LogTail('n1', file).more())).toEqual([formatDropNotice(8), 'three']);
  });

  it('reports dropped lines in a tail only if it is too short without them', async () => {
    const file = tempLogPath();
    writeFileSync(file, 'one\ntwo\n');
    rotateLog(file, 4);
    appendFileSync(file, 'three\n');
    const readTail = async (count: number) =>
      texts(await new LogTail('n1', file, { last: { count } }).more());

    expect(await readTail(2)).toEqual(['two', 'three']);
    expect(await readTail(3)).toEqual([formatDropNotice(4), 'two', 'three']);
  });

  it('discards what it reads from a file that was rotated after it was opened', async () => {
    const file = tempLogPath();
    writeFileSync(file, 'one\ntwo\n');
    let hasRotated = false;
    const openFile: typeof openLogFile = async (path) => {
      const opened = await openLogFile(path);
      if (!hasRotated) {
        rotateLog(path, 100);
        appendFileSync(path, 'three\nfour\n');
      }
      hasRotated = true;
      return opened;
    };
    const tail = new LogTail('n1', file, {}, openFile);

    expect(texts(await tail.more())).toEqual(['one', 'two']);
    expect(texts(await tail.more())).toEqual(['three', 'four']);
  });

  it('returns the tail that it has found, even if those lines are dropped meanwhile', async () => {
    const file = tempLogPath();
    writeFileSync(file, 'one\ntwo\n');
    const floodAndMatch = (): boolean => {
      appendFileSync(file, 'flood\nflood\n');
      rotateLog(file, 6);
      return true;
    };

    const lines = await new LogTail('n1', file, { last: { count: 1, fits: floodAndMatch } }).more();

    expect(texts(lines)).toEqual(['two']);
  });

  it('waits for a rotation in progress', async () => {
    const file = tempLogPath();
    const { old, temporary } = toLogFiles(file);
    writeFileSync(file, 'two\n');
    writeFileSync(temporary, `${formatDropNotice(0)}\none\n`);

    const lines = new LogTail('n1', file).more();
    renameSync(temporary, old);

    expect(texts(await lines)).toEqual(['one', 'two']);
  });

  it('does not wait for a rotation that was interrupted long ago', async () => {
    const file = tempLogPath();
    writeFileSync(file, 'one\n');
    writeFileSync(toLogFiles(file).temporary, '');
    utimesSync(toLogFiles(file).temporary, 1, 1);

    expect(texts(await new LogTail('n1', file).more())).toEqual(['one']);
  });

  it('does not repeat the rotated lines after a program has truncated the file', async () => {
    const file = tempLogPath();
    const tail = new LogTail('n1', file);
    writeFileSync(file, 'one\n');
    rotateLog(file, 100);
    appendFileSync(file, 'a long line\n');
    await tail.more();

    writeFileSync(file, 'cut\n');

    expect(texts(await tail.more())).toEqual(['cut']);
  });
});

describe('LogTail on a large file', () => {
  const line = (second: number): string => {
    const time = new Date(Date.UTC(2026, 0, 1, 0, 0, second)).toISOString();
    return `${JSON.stringify({ time, msg: second })}\n`;
  };
  const parseSecond = ({ text }: LogLine): number => (JSON.parse(text) as { msg: number }).msg;
  /** Creates a log of 70,000 lines, one per second, after a sparse region of `paddingBytes`. */
  const createLargeLog = (paddingBytes: number): string => {
    const file = tempLogPath();
    writeFileSync(file, '');
    truncateSync(file, paddingBytes);
    const lines = Array.from({ length: 70_000 }, (_, second) => line(second));
    appendFileSync(file, `\n${lines.join('')}`);
    return file;
  };
  const createCountingOpener = () => {
    const counter = { bytesRead: 0 };
    const openFile: typeof openLogFile = async (path) => {
      const file = (await openLogFile(path))!;
      return {
        ...file,
        read: async (...args) => {
          const bytesRead = await file.read(...args);
          counter.bytesRead += bytesRead;
          return bytesRead;
        },
      };
    };
    return { counter, openFile };
  };

  it('reads the last lines at the same cost regardless of file size', async () => {
    const files = [createLargeLog(0), createLargeLog(2 ** 36)];
    const results = files.map(async (file) => {
      const { counter, openFile } = createCountingOpener();
      const tail = new LogTail('n1', file, { last: { count: 3 } }, openFile);
      const lines = await tail.more();
      const bytesRead = counter.bytesRead;
      appendFileSync(file, line(70_000));
      return {
        last: lines.map(parseSecond),
        next: (await tail.more()).map(parseSecond),
        cost: bytesRead,
      };
    });

    const expected = { last: [69_997, 69_998, 69_999], next: [70_000] };
    const [small, large] = await Promise.all(results);
    expect([small, large]).toMatchObject([expected, expected]);
    expect(large?.cost).toBe(small?.cost);
    expect(small?.cost).toBeLessThan(70_000);
  });

  it('searches backward until enough lines match the filter', async () => {
    const last = { count: 2, fits: ({ text }: { text: string }) => /00}$/.test(text) };

    const lines = await new LogTail('n1', createLargeLog(0), { last }).more();

    expect(lines.filter(last.fits).map(parseSecond)).toEqual([69_800, 69_900]);
  });

  it('finds the lines after a given time without reading the whole file', async () => {
    const { counter, openFile } = createCountingOpener();
    const since = new Date(Date.UTC(2026, 0, 1, 0, 0, 69_000)).toISOString();
    const tail = new LogTail('n1', createLargeLog(0), { since }, openFile);

    const seconds = (await tail.more()).map(parseSecond);

    expect(seconds).toEqual(
      Array.from({ length: seconds.length }, (_, i) => 70_000 - seconds.length + i),
    );
    expect(seconds.length).toBeGreaterThan(999);
    expect(seconds.length).toBeLessThan(3_000);
    expect(counter.bytesRead).toBeLessThan(1024 * 1024);
  });

  it('finds the lines after a given time on both sides of a rotation', async () => {
    const file = createLargeLog(0);
    rotateLog(file, 1024 * 1024);
    appendFileSync(file, line(70_000));
    const since = new Date(Date.UTC(2026, 0, 1, 0, 0, 69_998)).toISOString();

    const lines = await new LogTail('n1', file, { since }).more();

    expect(lines.length).toBeLessThan(3_000);
    expect(lines.map(parseSecond).slice(-3)).toEqual([69_998, 69_999, 70_000]);
  });

  it('returns batches of at most about 256 KiB', async () => {
    const tail = new LogTail('n1', createLargeLog(0));
    const sizes: number[] = [];
    for (;;) {
      const lines = await tail.next();
      if (lines.length === 0) break;
      sizes.push(lines.reduce((sum, { text }) => sum + text.length + 1, 0));
    }

    expect(sizes.length).toBeGreaterThan(10);
    expect(Math.max(...sizes)).toBeLessThan(257 * 1024);
  });

  it("uses the previous line's time for a line without a timestamp", async () => {
    const file = createLargeLog(0);
    appendFileSync(file, 'a stack\n  at once\n');
    const since = new Date(Date.UTC(2026, 0, 1, 0, 0, 69_000)).toISOString();
    const time = new Date(Date.UTC(2026, 0, 1, 0, 0, 69_999)).toISOString();
    const last = { count: 2 };

    const results = [{ last }, { last, since }].map((history) =>
      new LogTail('n1', file, history).more(),
    );

    const lines = ['a stack', '  at once'].map((text) => ({ node: 'n1', text, time }));
    expect(await Promise.all(results)).toEqual([lines, lines]);
  });

  it('does not treat old lines without a timestamp as recent', async () => {
    const file = tempLogPath();
    const stack = '  at a place\n'.repeat(100);
    writeFileSync(file, Array.from({ length: 1_000 }, (_, i) => line(i) + stack).join(''));
    const since = new Date(Date.UTC(2026, 0, 1, 0, 0, 999)).toISOString();

    const lines = await new LogTail('n1', file, { since }).more();

    expect(lines.filter(({ time }) => time === '' || time >= since)).toHaveLength(101);
  });

  it('finishes a read while the file keeps growing', async () => {
    const file = tempLogPath();
    writeFileSync(file, 'one\n');
    const openFile: typeof openLogFile = (name) => {
      if (appendCount < 100) appendFileSync(file, `${(appendCount += 1)}\n`);
      return openLogFile(name);
    };
    let appendCount = 0;
    const tail = new LogTail('n1', file, {}, openFile);

    expect([texts(await tail.more()), texts(await tail.more())]).toEqual([
      ['one', '1'],
      ['2', '3'],
    ]);
  });

  it('skips existing lines if `count` is 0, except for an unfinished last line', async () => {
    const file = tempLogPath();
    writeFileSync(file, 'one\nha');
    const tail = new LogTail('n1', file, { last: { count: 0 } });

    const before = await tail.more();
    appendFileSync(file, 'lf\n');

    expect([texts(before), texts(await tail.more())]).toEqual([[], ['half']]);
  });

  it('returns all lines of a file that appears after the first read', async () => {
    const file = tempLogPath();
    const tail = new LogTail('n1', file, { last: { count: 1 } });
    await tail.more();
    writeFileSync(file, 'one\ntwo\n');

    expect(texts(await tail.more())).toEqual(['one', 'two']);
  });
});
