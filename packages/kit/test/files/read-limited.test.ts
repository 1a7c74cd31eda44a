// Tests of size-limited reads: files at and over the limit, input of unknown size, and endless streams.
import { execFileSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import { collectLimited, describeLimit, readLimited, readLimitedSync } from '../../src/index.js';

function createTempFile(content: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'corral-limited-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'file'), content);
  return join(directory, 'file');
}

const readSyncAsPromise = (path: string, bytesMax: number): Promise<Buffer> =>
  Promise.resolve().then(() => readLimitedSync(path, bytesMax));

describe.each([
  ['readLimited', readLimited],
  ['readLimitedSync', readSyncAsPromise],
])('%s', (_, read) => {
  const content = '0123456789'.repeat(20_480);

  it('reads a file of exactly the limit, and an empty file', async () => {
    expect(String(await read(createTempFile(content), content.length))).toBe(content);
    expect(String(await read(createTempFile(''), 1))).toBe('');
  });

  it('rejects a file one byte over the limit, and states the limit', async () => {
    await expect(read(createTempFile(`${content}!`), content.length)).rejects.toMatchObject({
      code: 'E_TOO_LARGE',
      message: 'larger than the limit of 200 KiB',
    });
  });

  it('rejects an endless device', async () => {
    await expect(read('/dev/zero', 1024)).rejects.toMatchObject({ code: 'E_TOO_LARGE' });
  });

  it('propagates system errors', async () => {
    await expect(read(tmpdir(), 1024)).rejects.toMatchObject({ code: 'EISDIR' });
  });
});

describe('readLimited on a named pipe', () => {
  function createPipe(): string {
    const path = `${createTempFile('')}.pipe`;
    execFileSync('mkfifo', [path]);
    return path;
  }

  it('waits for a writer that connects later', async () => {
    const pipe = createPipe();

    const [bytes] = await Promise.all([
      readLimited(pipe, 1024),
      new Promise((resolve) => setImmediate(resolve)).then(() => writeFile(pipe, 'late')),
    ]);

    expect(String(bytes)).toBe('late');
  });

  it('stops waiting for a writer when the signal aborts', async () => {
    const controller = new AbortController();
    const reading = readLimited(createPipe(), 1024, { signal: controller.signal });

    controller.abort();

    await expect(reading).rejects.toMatchObject({ name: 'AbortError' });
  });
});

it('reads only one byte past the limit from a descriptor, and leaves it open', () => {
  const descriptor = openSync(createTempFile('0123456789'), 'r');
  onTestFinished(() => closeSync(descriptor));

  expect(() => readLimitedSync(descriptor, 4)).toThrow('limit of 4 bytes');
  expect(readFileSync(descriptor, 'utf8')).toBe('56789');
});

it('counts strings in bytes, and destroys a stream that exceeds the limit', async () => {
  const stream = Readable.from(['ää', 'never read']);

  await expect(collectLimited(stream, 3)).rejects.toMatchObject({ code: 'E_TOO_LARGE' });
  expect(stream.destroyed).toBe(true);
  expect(String(await collectLimited(Readable.from(['ää']), 4))).toBe('ää');
});

it('describes a limit without rounding it', () => {
  expect([1000, 1536 * 1024, 2 ** 20, 2 ** 33].map(describeLimit)).toEqual([
    '1000 bytes',
    '1536 KiB',
    '1 MiB',
    '8 GiB',
  ]);
});
