// Serves the dashboard of a fake cluster, for working on the UI. Started by serve-fake.js.
import { randomPrng, systemClock } from '@corral/kit';
import { RebootLock } from '@corral/locksmith';
import { startDashboard } from '../../src/index.js';
import { FakeSource } from './fake-source.js';
import { addStore } from './fake-store.js';
import { addLongHistory } from './long-history.js';

/**
 * Starts the dashboard and returns its URL. The cluster emits a metrics sample and a log line every
 * second. With `isLarge`, it has 60 nodes and a long event history.
 */
export async function serveFake(port: number, isLarge: boolean): Promise<string> {
  const source = new FakeSource(isLarge ? { central: 5, workers: 55 } : {});
  if (isLarge) addLongHistory(source, systemClock.wallTime());
  await addStore(source);
  const etcd = await source.client();
  await etcd.keys.set('/app/web/config', '{"workers":4}');
  await etcd.keys.set('/app/web/leader', 'n2', { ttl: 3_600 });
  await etcd.keys.set('/_hidden', 'shown only when opened by path');
  const lock = new RebootLock({ etcd, clock: systemClock, prng: randomPrng() });
  await lock.lock(source.plan.nodes[1]?.machineId ?? '', 'update to 2303.4.0');
  source.fleetStatus = {
    nodes: source.plan.nodes.map(({ name }) => name),
    units: [
      {
        name: 'web@1.service',
        wanted: 'launched',
        places: [{ node: 'w1', active: 'active', sub: 'running' }],
      },
      {
        name: 'web@2.service',
        wanted: 'launched',
        places: [],
        why: 'w1 has web@1.service, and w2 is no match',
      },
    ],
  };
  systemClock.every(1_000, () => {
    source.now = systemClock.wallTime();
    const second = Math.round(source.now / 1_000);
    const writesPerSecond = 900 + (second % 7) * 30;
    const writeMs = { p50: 1.2 + (second % 5) / 10, p99: 4 + (second % 11) };
    source.emitRates({ writesPerSecond, writeMs });
    const time = new Date(source.now).toISOString();
    const text = JSON.stringify({ time, level: 'info', message: 'took a snapshot', second });
    source.logLines.push({ node: source.plan.nodes[second % 5]?.name ?? '', time, text });
  });
  const { url } = await startDashboard({ source, token: 'fake', port });
  return url;
}
