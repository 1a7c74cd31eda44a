// Tests a member with quick failover that shuts down while requests keep arriving.
import { expect, it } from 'vitest';
import { request } from '../../src/network/http.js';
import { Simulation } from '../../src/simulation/simulation.js';

const idleSettings = {
  members: 1,
  spares: 0,
  clients: 0,
  watchers: 0,
  leaseMs: 0,
  everyMs: {},
  passMs: 0,
  failover: 'quick',
} as const;

it('keeps responding with 503 during shutdown while requests still arrive', async () => {
  const sim = new Simulation({
    seed: 1,
    change: (base) => ({ ...base, ...idleSettings, clockSpread: 0 }),
  });
  sim.start();
  await sim.loop.runUntil(5_000);
  const [machine] = sim.machines;
  const { app, process } = machine ?? {};
  if (app === undefined || process === undefined) throw new Error('the member does not serve');
  const statuses: number[] = [];
  let stoppedAt = Infinity;

  machine?.stop(() => (stoppedAt = sim.loop.now));
  for (let i = 1; i <= 5; i += 1) {
    sim.schedule(80 * i, () => {
      const httpRequest = { method: 'GET', url: '/v2/keys/' } as const;
      if (stoppedAt === Infinity)
        request(app, process, httpRequest, { onEnd: ({ status }) => statuses.push(status) });
    });
  }
  await sim.loop.runUntil(10_000);

  expect(statuses).toEqual([503, 503, 503, 503, 503]);
  expect(stoppedAt).toBeLessThan(6_000);
});
