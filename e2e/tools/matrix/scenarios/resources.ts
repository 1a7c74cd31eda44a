// Scenarios with a power failure and with memory exhaustion.
import { request } from 'node:http';
import type { ClientRequest } from 'node:http';
import { centralConfig } from '../faults/cloud-config.js';
import { limitMemory, memoryLimitSkipReason } from '../faults/memory-limit.js';
import { powerCutSkipReason, Volume } from '../faults/volume.js';
import { readProcessState, findMemberPid } from '../harness/process-info.js';
import type { ScenarioContext } from '../harness/context.js';
import { waitUntil } from '../harness/polling.js';
import type { Scenario } from './scenario.js';

const diskMiB = 96;
const memoryLimitMiB = 64;
/** A member buffers a request body until it is complete, and etcd accepts up to 10 MiB. */
const bodyMiB = 8;
const bodyCount = 40;

export const resourceScenarios: readonly Scenario[] = [
  {
    id: 'E28',
    needsCorral: true,
    fault: `a member is limited to ${memoryLimitMiB} MiB more memory, and clients make it need ${bodyCount * bodyMiB} MiB`,
    guarantee: 'the kernel kills the member, its unit restarts it, and no data is lost',
    skipReason: memoryLimitSkipReason,
    cluster: { cloudConfigs: { central: centralConfig({ service: ['RestartSec=1s'] }) } },
    run: exhaustMemory,
  },
  {
    id: 'E29',
    fault: 'all nodes lose power, and with it their unsynced data',
    guarantee: 'same as E3: every acknowledged write survives',
    skipReason: powerCutSkipReason,
    async run(context) {
      const names = await context.memberNames();
      const volumes: Volume[] = [];
      for (const name of names) volumes.push(await Volume.mountExt4(context, name, diskMiB));
      await context.waitForHealthy();
      const workload = await context.startWorkload({ clients: 16 });
      for (let i = 0; i < 3; i += 1) {
        await context.waitForWrites(workload, 500);
        // Cut the power to the disks before killing the nodes, so that no later write reaches a disk.
        for (const volume of volumes) volume.cutPower();
        await Promise.all(names.map((name) => context.kill(name)));
        for (const volume of volumes) await volume.restorePower();
        await context.cluster.heal();
        await context.waitForHealthy();
      }
      context.recordMetric('power cuts', 3);
    },
  },
];

async function exhaustMemory(context: ScenarioContext): Promise<void> {
  const [, follower = ''] = await context.memberNames();
  const workload = await context.startWorkload();
  const pid = await findMemberPid(context, follower);
  await limitMemory(context, follower, memoryLimitMiB);
  const { clientUrls } = await context.cluster.resolve(follower);
  const uploads = Array.from({ length: bodyCount }, () => startIncompletePut(clientUrls[0] ?? ''));
  try {
    await waitUntil(
      `the kernel to kill etcd on ${follower}`,
      () => readProcessState(pid) === 'gone',
      60_000,
    );
  } finally {
    for (const upload of uploads) upload.destroy();
  }
  await context.waitForWrites(workload, 50);
  await context.waitForHealthy(60_000);
  context.check('it was restarted', (await findMemberPid(context, follower)) !== pid);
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
