import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readResults } from '../../src/report/results-dir.js';
import { readLines } from '../../src/report/lines.js';

function createResultsDir(history: string): { readonly directory: string; readonly file: string } {
  const directory = mkdtempSync(join(tmpdir(), 'corral-lines-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const file = join(directory, 'history.ndjson');
  writeFileSync(file, history);
  return { directory, file };
}

describe('readResults', () => {
  it('rejects a history file over the size limit before parsing a line', async () => {
    const { directory, file } = createResultsDir('not JSON\n');
    truncateSync(file, 2 * 1024 ** 3 + 1);

    await expect(readResults(directory)).rejects.toMatchObject({
      code: 'E_CONFIG',
      message: `${file} cannot be read: larger than the limit of 2 GiB`,
    });
  });

  it('rejects a line over the length limit', async () => {
    const { directory, file } = createResultsDir('\n');
    truncateSync(file, 16 * 1024 ** 2 + 2);

    await expect(readResults(directory)).rejects.toMatchObject({
      code: 'E_CONFIG',
      message: `${file} is not a valid history: line 2: longer than the limit of 16 MiB`,
    });
  });

  it('accepts Windows line endings', async () => {
    const { directory } = createResultsDir('{"kind":"meta","format":"corral-history/1"}\r\n\r\n');

    expect((await readResults(directory)).history.operations).toEqual([]);
  });
});

describe('readLines', () => {
  it('reassembles lines across chunks in a file that is exactly at the limits', async () => {
    const expected = ['a', '€'.repeat(50_000), '', 'no line ending'];
    const text = expected.join('\n');
    const limits = { bytesMax: Buffer.byteLength(text), lineBytesMax: 150_000 };
    const lines: string[] = [];

    await readLines(createResultsDir(text).file, limits, (line) => lines.push(line));

    expect(lines).toEqual(expected);
  });

  it.each([
    [{ bytesMax: 2 ** 20, lineBytesMax: 2 ** 21 }, 'larger than the limit of 1 MiB'],
    [{ bytesMax: 2 ** 21, lineBytesMax: 2 ** 20 }, 'line 1: longer than the limit of 1 MiB'],
  ])('stops reading an endless file at the limits %j', async (limits, message) => {
    await expect(readLines('/dev/zero', limits, () => undefined)).rejects.toThrow(message);
  });
});
