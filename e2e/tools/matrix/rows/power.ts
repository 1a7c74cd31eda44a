// Scenarios with a power failure and with memory exhaustion.
import { request } from 'node:http';
import type { ClientRequest } from 'node:http';
import { centralConfig } from '../means/cloud-config.js';
import { limitMemory, memoryLimitMissing } from '../means/memory-limit.js';
import { powerCutMissing, Volume } from '../means/volume.js';
import { lifeOf, storePid } from '../stage/process-facts.js';
import type { Stage } from '../stage/stage.js';
import { until } from '../stage/until.js';
import type { Row } from './row.js';

const diskMiB = 96;
const memoryLimitMiB = 64;
/** The size of each request body. A member buffers a body until it is complete, and etcd accepts up to 10 MiB. */
const bodyMiB = 8;
const bodyCount = 40;

export const power: readonly Row[] = [
  {
    id: 'E28',
    needsCorral: true,
    fault: `a member may take ${memoryLimitMiB} MiB more, and clients make it need ${bodyCount * bodyMiB}`,
    promise: 'the kernel ends it, its unit starts it again, nothing is lost',
    missing: memoryLimitMissing,
    cluster: { cloudConfigs: { central: centralConfig({ service: ['RestartSec=1s'] }) } },
    run: exhaustMemory,
  },
  {
    id: 'E29',
    fault: 'the power of all nodes fails: what no disk had synced is gone',
    promise: 'as E3: every acknowledged write is back',
    missing: powerCutMissing,
    async run(context) {
      const names = await context.names();
      const volumes: Volume[] = [];
      for (const name of names) volumes.push(await Volume.real(context, name, diskMiB));
      await context.world.healthy();
      const workload = await context.load({ clients: 16 });
      for (let i = 0; i < 3; i += 1) {
        await context.progress(workload, 500);
        // Cut the disks before killing the nodes, so that nothing written after this moment survives.
        for (const volume of volumes) volume.cutPower();
        await Promise.all(names.map((name) => context.kill(name)));
        for (const volume of volumes) await volume.restorePower();
        await context.cluster.heal();
        await context.world.healthy();
      }
      context.saw('power cuts', 3);
    },
  },
];

async function exhaustMemory(context: Stage): Promise<void> {
  const [, follower = ''] = await context.names();
  const workload = await context.load();
  const pid = await storePid(context, follower);
  await limitMemory(context, follower, memoryLimitMiB);
  const { clientUrls } = await context.cluster.resolve(follower);
  const uploads = Array.from({ length: bodyCount }, () => startIncompletePut(clientUrls[0] ?? ''));
  try {
    await until(`the kernel to kill etcd on ${follower}`, () => lifeOf(pid) === 'gone', 60_000);
  } finally {
    for (const upload of uploads) upload.destroy();
  }
  await context.progress(workload, 50);
  await context.world.healthy(60_000);
  context.holds('it was started again', (await storePid(context, follower)) !== pid);
}

/** Sends all but the last byte of a large write, and leaves the request open. */
function startIncompletePut(url: string): ClientRequest {
  const bytes = bodyMiB * 1024 * 1024;
  const httpRequest = request(new URL('/v2/keys/large', url), {
    method: 'PUT',
    agent: false,
    headers: {
      'Content-Type': 'application/x-www-form-urlencoded',
      'Content-Length': bytes + 1,
    },
  });
  httpRequest.on('error', () => undefined);
  httpRequest.write(`value=${'x'.repeat(bytes - 'value='.length)}`);
  return httpRequest;
}
