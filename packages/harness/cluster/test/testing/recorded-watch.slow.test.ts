// Tests what a recorded watch keeps and reports, against a single member.
import { describe } from 'vitest';
import { RecordedWatch, expect, failoverTest } from '../../src/vitest.js';

describe.for(['v2', 'v3'] as const)('a recorded %s watch', (api) => {
  const test = failoverTest.extend('spec', { central: 1 }).extend('apis', [api]);

  test('counts a repeated write once, and a repeated event twice', async ({ cluster, client }) => {
    using watch = await RecordedWatch.open(cluster, 'n1', { api, directory: client.directory });
    for (const value of ['rot', 'rot', 'grün']) await client.via('n1').put('color', value);

    const last = await watch.waitForEvent('grün');

    expect(watch.events.map(({ key }) => key)).toEqual(['color', 'color', 'color']);
    expect(watch.values).toEqual(['rot', 'grün']);
    watch.events.push(last);
    expect(watch.values).toEqual(['rot', 'grün', 'grün']);
  });

  test('shows its last events if it ends without the expected one', async ({ cluster, client }) => {
    using watch = await RecordedWatch.open(cluster, 'n1', { api, directory: client.directory });
    await client.via('n1').put('color', 'red');
    await watch.waitForEvent('red');

    await cluster.kill('n1');

    await expect(watch.waitForEvent('green')).rejects.toThrow(
      /watch at n1 did not reach the event "green": .* Its last events: \d+: (set|put) color red$/,
    );
  });
});
