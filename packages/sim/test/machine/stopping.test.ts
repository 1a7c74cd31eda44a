// Tests a member with quick failover that shuts down while requests keep arriving.
import { expect, it } from 'vitest';
import { request } from '../../src/network/http.js';
import { World } from '../../src/world/world.js';

const quiet = {
  members: 1,
  spares: 0,
  clients: 0,
  watchers: 0,
  leaseMs: 0,
  everyMs: {},
  passMs: 0,
  failover: 'quick',
} as const;

it('keeps responding until requests stop arriving, so that none is lost', async () => {
  const world = new World({ seed: 1, change: (drawn) => ({ ...drawn, ...quiet, clockSpread: 0 }) });
  world.begin();
  await world.loop.runUntil(5_000);
  const [machine] = world.machines;
  const { app, process } = machine ?? {};
  if (app === undefined || process === undefined) throw new Error('the member does not serve');
  const answers: number[] = [];
  let endedAt = Infinity;

  machine?.stop(() => (endedAt = world.loop.now));
  for (let i = 1; i <= 5; i += 1) {
    world.later(80 * i, () => {
      const asked = { method: 'GET', url: '/v2/keys/' } as const;
      if (endedAt === Infinity)
        request(app, process, asked, { onEnd: ({ status }) => answers.push(status) });
    });
  }
  await world.loop.runUntil(10_000);

  expect(answers).toEqual([503, 503, 503, 503, 503]);
  expect(endedAt).toBeLessThan(6_000);
});
