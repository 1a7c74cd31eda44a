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
const memoryMiB = 64;
/** The size of each request body. A member buffers a body until it is complete, and etcd accepts up to 10 MiB. */
const bodyMiB = 8;
const bodies = 40;

export const power: readonly Row[] = [
  {
    id: 'E28',
    needsCorral: true,
    fault: `a member may take ${memoryMiB} MiB more, and clients make it need ${bodies * bodyMiB}`,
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
    async run(stage) {
      const names = await stage.names();
      const volumes: Volume[] = [];
      for (const name of names) volumes.push(await Volume.real(stage, name, diskMiB));
      await stage.world.healthy();
      const load = await stage.load({ clients: 16 });
      for (let i = 0; i < 3; i += 1) {
        await stage.progress(load, 500);
        // Cut the disks before killing the nodes, so that nothing written after this moment survives.
        for (const volume of volumes) volume.cutPower();
        await Promise.all(names.map((name) => stage.kill(name)));
        for (const volume of volumes) await volume.restorePower();
        await stage.cluster.heal();
        await stage.world.healthy();
      }
      stage.saw('power cuts', 3);
    },
  },
];

async function exhaustMemory(stage: Stage): Promise<void> {
  const [, follower = ''] = await stage.names();
  const load = await stage.load();
  const pid = await storePid(stage, follower);
  await limitMemory(stage, follower, memoryMiB);
  const { clientUrls } = await stage.cluster.resolve(follower);
  const asked = Array.from({ length: bodies }, () => putWithoutEnd(clientUrls[0] ?? ''));
  try {
    await until(`the kernel to kill etcd on ${follower}`, () => lifeOf(pid) === 'gone', 60_000);
  } finally {
    for (const one of asked) one.destroy();
  }
  await stage.progress(load, 50);
  await stage.world.healthy(60_000);
  stage.holds('it was started again', (await storePid(stage, follower)) !== pid);
}

/** Sends all but the last byte of a large write, and leaves the request open. */
function putWithoutEnd(url: string): ClientRequest {
  const bytes = bodyMiB * 1024 * 1024;
  const asked = request(new URL('/v2/keys/large', url), {
    method: 'PUT',
    agent: false,
    headers: {
      'Content-Type': 'application/x-www-form-urlencoded',
      'Content-Length': bytes + 1,
    },
  });
  asked.on('error', () => undefined);
  asked.write(`value=${'x'.repeat(bytes - 'value='.length)}`);
  return asked;
}
