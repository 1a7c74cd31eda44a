// Scenarios for a worker's proxy, whose backend members flap, are all down, or are replaced.
import { systemClock } from '@corral/kit';
import { failures } from './latency.js';
import type { Row } from './row.js';

export const proxies: readonly Row[] = [
  {
    id: 'E25',
    needsCorral: true,
    fault: 'behind a proxy one member flaps, then all are dead',
    promise: 'reads go to the others; 503 only when there is none; no write comes twice',
    cluster: { workers: 1 },
    async run(context) {
      const [, flapping = ''] = await context.names();
      const workload = await context.load({ clients: 6, through: ['w1'] });
      const from = systemClock.now();
      for (let i = 0; i < 4; i += 1) {
        await context.kill(flapping);
        await context.sleep(200 + context.prng.below(400));
        await context.cluster.act(flapping, 'start');
      }
      await context.progress(workload, 50);
      const failedReads = failures(workload.history, { from }).filter(
        ({ action }) => action.kind === 'get',
      );
      context.saw('reads failed', failedReads.length, '', { most: 0 });
      for (const name of await context.names()) await context.kill(name);
      const [url = ''] = (await context.cluster.resolve('w1')).clientUrls;
      let status = 0;
      const elapsedMs = await context.time(async () => {
        const response = await fetch(`${url}/v2/keys/any`, { signal: AbortSignal.timeout(10_000) });
        status = response.status;
      });
      context.saw('answer without any member', status, '', { least: 502, most: 503 });
      context.saw('after', elapsedMs, 'ms', { most: 6_000 });
      await context.cluster.heal();
      context.saw(
        'service again after',
        await context.time(() => context.progress(workload, 1)),
        'ms',
      );
    },
  },
  {
    id: 'E25b',
    fault: 'two of three members are replaced while a worker is down',
    promise: 'its proxy finds the new ones by the one that it still knows',
    cluster: { workers: 1 },
    async run(context) {
      const workload = await context.load({ clients: 2, through: ['w1'] });
      await context.cluster.act('w1', 'stop');
      const [, ...replacedMembers] = await context.names();
      for (const name of replacedMembers) {
        await context.cluster.addNode('central');
        await context.cluster.removeNode(name);
      }
      await context.cluster.act('w1', 'start');
      context.saw(
        'writes through it after',
        await context.time(() => context.progress(workload, 1)),
        'ms',
        {
          most: 10_000,
        },
      );
    },
  },
];
