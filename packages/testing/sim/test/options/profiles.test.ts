// Tests how profiles adjust the settings that a seed has chosen.
import { seededPrng } from '@corral/kit';
import { defaultConfig } from '@corral/raft';
import { expect, it } from 'vitest';
import { drawOptions } from '../../src/options/options.js';
import { profile } from '../../src/options/profiles.js';

it('profiles with large requests use the default `maxAppendBytes`, unless it is overridden', () => {
  const prng = seededPrng(1);
  const base = drawOptions(prng);
  const raft = { ...base.raft, maxAppendBytes: 500 };
  const appendBytes = (change: ReturnType<typeof profile>): number =>
    change({ ...base, raft }, prng).raft.maxAppendBytes;

  expect(appendBytes(profile('swarm'))).toBe(500);
  expect(appendBytes(profile('load'))).toBe(defaultConfig.maxAppendBytes);
  expect(appendBytes(profile('calm', { largeKeys: 6_000 }))).toBe(defaultConfig.maxAppendBytes);
  expect(appendBytes(profile('load', { raft }))).toBe(500);
});
