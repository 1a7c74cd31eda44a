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
    async run(stage) {
      const [, flapping = ''] = await stage.names();
      const load = await stage.load({ clients: 6, through: ['w1'] });
      const from = systemClock.now();
      for (let i = 0; i < 4; i += 1) {
        await stage.kill(flapping);
        await stage.sleep(200 + stage.prng.below(400));
        await stage.cluster.act(flapping, 'start');
      }
      await stage.progress(load, 50);
      const reads = failures(load.history, { from }).filter(({ action }) => action.kind === 'get');
      stage.saw('reads failed', reads.length, '', { most: 0 });
      for (const name of await stage.names()) await stage.kill(name);
      const [url = ''] = (await stage.cluster.resolve('w1')).clientUrls;
      let status = 0;
      const ms = await stage.time(async () => {
        const answer = await fetch(`${url}/v2/keys/any`, { signal: AbortSignal.timeout(10_000) });
        status = answer.status;
      });
      stage.saw('answer without any member', status, '', { least: 502, most: 503 });
      stage.saw('after', ms, 'ms', { most: 6_000 });
      await stage.cluster.heal();
      stage.saw('service again after', await stage.time(() => stage.progress(load, 1)), 'ms');
    },
  },
  {
    id: 'E25b',
    fault: 'two of three members are replaced while a worker is down',
    promise: 'its proxy finds the new ones by the one that it still knows',
    cluster: { workers: 1 },
    async run(stage) {
      const load = await stage.load({ clients: 2, through: ['w1'] });
      await stage.cluster.act('w1', 'stop');
      const [, ...old] = await stage.names();
      for (const name of old) {
        await stage.cluster.addNode('central');
        await stage.cluster.removeNode(name);
      }
      await stage.cluster.act('w1', 'start');
      stage.saw('writes through it after', await stage.time(() => stage.progress(load, 1)), 'ms', {
        most: 10_000,
      });
    },
  },
];
