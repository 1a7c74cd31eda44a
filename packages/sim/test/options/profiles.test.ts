// Tests how profiles adjust the settings that a seed has chosen.
import { seededPrng } from '@corral/kit';
import { defaultConfig } from '@corral/raft';
import { expect, it } from 'vitest';
import { drawOptions } from '../../src/options/options.js';
import { profile } from '../../src/options/profiles.js';

it('uses the default append size for large requests unless it is overridden', () => {
  const prng = seededPrng(1);
  const drawn = drawOptions(prng);
  const raft = { ...drawn.raft, maxAppendBytes: 500 };
  const bytesIn = (change: ReturnType<typeof profile>): number =>
    change({ ...drawn, raft }, prng).raft.maxAppendBytes;

  expect(bytesIn(profile('swarm'))).toBe(500);
  expect(bytesIn(profile('load'))).toBe(defaultConfig.maxAppendBytes);
  expect(bytesIn(profile('calm', { largeKeys: 6_000 }))).toBe(defaultConfig.maxAppendBytes);
  expect(bytesIn(profile('load', { raft }))).toBe(500);
});
