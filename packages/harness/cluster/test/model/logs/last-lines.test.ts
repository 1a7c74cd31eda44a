// Tests reading the last lines of a file of any size.
import { truncateSync, writeFileSync, appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { rotateLog } from '@corral/kit';
import { lastLines } from '../../../src/model/logs/last-lines.js';
import type { LastLinesOptions } from '../../../src/model/logs/last-lines.js';
import { createTempDir } from '../../support/temp-dir.js';

it.each([0, 2 ** 36])(
  'reads only the last block of a file that starts with %i bytes of padding',
  (prefixBytes) => {
    const path = join(createTempDir(), 'a.log');
    writeFileSync(path, '');
    truncateSync(path, prefixBytes);
    appendFileSync(path, `\n${'one\n\ntwo\n'.repeat(20_000)}`);
    let bytesRead = 0;
    const countingRead: LastLinesOptions['read'] = (log, ...args) => {
      const bytes = log.readSync(...args);
      bytesRead += bytes;
      return bytes;
    };

    expect(lastLines(path, 3, { read: countingRead })).toEqual(['two', 'one', 'two']);
    expect(bytesRead).toBe(65_536);
  },
);

it('reads backward until enough lines match', () => {
  const path = join(createTempDir(), 'a.log');
  writeFileSync(path, `first\nsecond\n${'other\n'.repeat(50_000)}half`);

  expect(lastLines(path, 2, { accepts: (line) => line !== 'other' })).toEqual(['second', 'half']);
  expect(lastLines(path, 9, { accepts: (line) => line === 'first' })).toEqual(['first']);
  expect([lastLines(path, 0), lastLines(`${path}.none`, 3)]).toEqual([[], []]);
});

it('reads across a rotation, even in the middle of a line', () => {
  const path = join(createTempDir(), 'a.log');
  writeFileSync(path, 'dropped\nkept\nha');
  rotateLog(path, 7);
  appendFileSync(path, 'lf\nnew\n');

  expect(lastLines(path, 9)).toEqual(['kept', 'half', 'new']);
});
