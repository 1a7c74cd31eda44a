// Scenarios for a worker's proxy, whose backend members flap, are all down, or are replaced.
import { systemClock } from '@corral/kit';
import { failedOperations } from './latency.js';
import type { Scenario } from './scenario.js';

export const proxyScenarios: readonly Scenario[] = [
  {
    id: 'E25',
    needsCorral: true,
    fault: 'behind a proxy, one member flaps and then all members are killed',
    guarantee:
      'reads go to the other members; 503 only when none is left; no write is applied twice',
    cluster: { workers: 1 },
    async run(context) {
      const [, flapping = ''] = await context.memberNames();
      const workload = await context.startWorkload({ clients: 6, through: ['w1'] });
      const from = systemClock.now();
      for (let i = 0; i < 4; i += 1) {
        await context.kill(flapping);
        await context.sleep(200 + context.prng.below(400));
        await context.cluster.act(flapping, 'start');
      }
      await context.waitForWrites(workload, 50);
      const failedReads = failedOperations(workload.history, { from }).filter(
        ({ action }) => action.kind === 'get',
      );
      context.recordMetric('reads failed', failedReads.length, '', { max: 0 });
      for (const name of await context.memberNames()) await context.kill(name);
      const [url = ''] = (await context.cluster.resolve('w1')).clientUrls;
      let status = 0;
      const elapsedMs = await context.measureMs(async () => {
        const response = await fetch(`${url}/v2/keys/any`, { signal: AbortSignal.timeout(10_000) });
        status = response.status;
      });
      context.recordMetric('status with no member up', status, '', { min: 502, max: 503 });
      context.recordMetric('after', elapsedMs, 'ms', { max: 6_000 });
      await context.cluster.heal();
      context.recordMetric(
        'service resumed after',
        await context.measureMs(() => context.waitForWrites(workload, 1)),
        'ms',
      );
    },
  },
  {
    id: 'E25b',
    fault: 'two of three members are replaced while a worker is down',
    guarantee: 'its proxy finds the new members through the one that it still knows',
    cluster: { workers: 1 },
    async run(context) {
      const workload = await context.startWorkload({ clients: 2, through: ['w1'] });
      await context.cluster.act('w1', 'stop');
      const [, ...replacedMembers] = await context.memberNames();
      for (const name of replacedMembers) {
        await context.cluster.addNode('central');
        await context.cluster.removeNode(name);
      }
      await context.cluster.act('w1', 'start');
      context.recordMetric(
        'writes through the proxy resumed after',
        await context.measureMs(() => context.waitForWrites(workload, 1)),
        'ms',
        {
          max: 10_000,
        },
      );
    },
  },
];
