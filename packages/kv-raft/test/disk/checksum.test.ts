// Tests incremental checksums.
import { expect, it } from 'vitest';
import { extendCrc } from '../../src/disk/checksum.js';

it('computes the CRC-32 of the concatenated chunks, even if some are empty', () => {
  const chunks = ['', '1234', '', '56789', ''].map((text) => new TextEncoder().encode(text));

  expect(chunks.reduce(extendCrc, 0)).toBe(0xcbf43926);
  expect(extendCrc(0xcbf43926, new Uint8Array(0))).toBe(0xcbf43926);
});
