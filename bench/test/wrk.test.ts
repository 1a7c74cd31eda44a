// Tests the Lua scripts that are generated for wrk.
import { expect, it } from 'vitest';
import { buildLuaScript } from '../src/clients/wrk.js';

it('uses a distinct key prefix for each workload and URL when `isGrowing` is set', () => {
  const keyPrefix = (name: string, urlIndex: number): string | undefined =>
    /return put\("([^"]+)"/.exec(
      buildLuaScript({ name, writeRatio: 1, isGrowing: true }, urlIndex),
    )?.[1];

  expect([keyPrefix('a', 0), keyPrefix('a', 1), keyPrefix('b', 0)]).toEqual([
    'a-0/',
    'a-1/',
    'b-0/',
  ]);
});
