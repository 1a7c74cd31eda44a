import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { ReadPacer } from '../../../../src/api/v2/keys/read-pacer.js';

it.each([
  ['small', { body: 'x'.repeat(200) }, [7]],
  ['large', { body: 'x'.repeat(100_000) }, [3, 6, 7]],
  ['streamed', {}, [1, 2, 3, 4, 5, 6, 7]],
])('paces %s responses', async (_, result, countsByIteration) => {
  const deferred: (() => void)[] = [];
  const pacer = new ReadPacer((run) => deferred.push(run));
  let count = 0;
  const read = (): object => {
    count += 1;
    return result;
  };

  for (let i = 0; i < 7; i += 1) void pacer.run(read);

  for (const expected of countsByIteration) {
    await setImmediate();
    expect(count).toBe(expected);
    deferred.shift()?.();
  }
});
