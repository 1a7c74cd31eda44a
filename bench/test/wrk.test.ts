// Tests the Lua scripts that are generated for wrk.
import { expect, it } from 'vitest';
import { luaOf } from '../src/wrk.js';

it('gives each workload and URL its own key prefix in a growing store', () => {
  const turn = (name: string, url: number): string | undefined =>
    /return put\("([^"]+)"/.exec(luaOf({ name, writes: 1, growing: true }, url))?.[1];

  expect([turn('a', 0), turn('a', 1), turn('b', 0)]).toEqual(['a-0/', 'a-1/', 'b-0/']);
});
