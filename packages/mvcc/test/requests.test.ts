import { expect, it } from 'vitest';
import type { KeyValue } from '../src/index.js';

it('sorts keys with arbitrary bytes in byte order', () => {
  const kv = (key: string): KeyValue => ({
    key,
    createRevision: 2,
    modRevision: 2,
    version: 1,
    value: '',
    lease: 0n,
  });
  const keys = [kv('\u00ff'), kv('\u0000'), kv('a')].map(({ key }) => key).sort();
  expect(keys.map((key) => key.charCodeAt(0))).toEqual([0, 97, 255]);
});
