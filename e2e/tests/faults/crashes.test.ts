// Kills the leader, a minority, or a member that runs out of memory.
import { request } from 'node:http';
import type { ClientRequest } from 'node:http';
import { systemClock } from '@corral/kit';
import { expect } from 'corral/vitest';
import { findMemberPid, readProcessState } from '../../support/member-process.js';
import { centralConfig } from './support/cloud-config.js';
import { interrupt, recover } from './support/faults.js';
import { failedOperations, longestGapMs, median, writeLatencyMs } from './support/latency.js';
import {
  eventually,
  failoverMsMax,
  listMembers,
  longTimeout,
  shortTimeout,
  test,
  testWith,
  waitForWrites,
} from './support/matrix-test.js';
import { limitMemory, memoryLimitSkipReason } from './support/memory-limit.js';

test('a killed leader is replaced in time, and usually within 3 s', async ({
  cluster,
  startLoad,
  limits,
}) => {
  const workload = await startLoad(shortTimeout);
  const gapsMs: number[] = [];

  for (let i = 0; i < 5; i += 1) {
    const [leader] = await listMembers(cluster);
    const from = systemClock.now();
    await interrupt(cluster, 'kill', leader);
    await waitForWrites(workload, 50);
    gapsMs.push(longestGapMs(workload.history, { from }));
    await recover(cluster);
  }

  limits.expectDuration('the median write gap', median(gapsMs), 3_000);
  limits.expectDuration('the longest write gap', Math.max(...gapsMs), failoverMsMax);
});

testWith({ central: 5 })(
  'killing two followers of five fails no request to the others, and at most doubles p99 latency',
  async ({ cluster, startLoad, limits }) => {
    const [leader, first, second, ...survivors] = await listMembers(cluster);
    const workload = await startLoad({ ...longTimeout, through: [leader, ...survivors] });
    const baselineFrom = systemClock.now();
    await waitForWrites(workload, 500);
    const from = systemClock.now();

    await interrupt(cluster, 'kill', first, second);
    await waitForWrites(workload, 500);

    const { history } = workload;
    expect(failedOperations(history, { from })).toEqual([]);
    const baseline = writeLatencyMs(history, { from: baselineFrom, to: from });
    // Latencies below 50 ms are dominated by noise on the host.
    limits.expectDuration(
      'p99',
      writeLatencyMs(history, { from }).p99,
      Math.max(50, 2 * baseline.p99),
    );
  },
);

testWith({
  store: 'corral',
  cloudConfigs: { central: centralConfig({ service: ['RestartSec=1s'] }) },
})(
  'a member that runs out of memory is killed by the kernel, and restarts with its data',
  async ({ cluster, monitor, startLoad, skip }) => {
    const skipReason = memoryLimitSkipReason();
    skip(skipReason !== undefined, skipReason);
    const [, follower] = await listMembers(cluster);
    const workload = await startLoad();
    const pid = await findMemberPid(cluster, follower);
    const { clientUrls } = await cluster.resolve(follower);
    monitor.allowCrash(follower);
    await using _limit = await limitMemory(cluster, follower, 64);

    const uploads = Array.from({ length: 40 }, () => startIncompletePut(clientUrls[0]!));
    try {
      await expect.poll(() => readProcessState(pid), { timeout: 60_000 }).toBe('gone');
    } finally {
      for (const upload of uploads) upload.destroy();
    }

    await waitForWrites(workload, 50);
    await cluster.waitFor.healthy(eventually);
    expect(await findMemberPid(cluster, follower)).not.toBe(pid);
  },
);

/** Sends all but the last byte of an 8 MiB write, which the member has to buffer. */
function startIncompletePut(url: string): ClientRequest {
  const bytes = 8 * 1024 * 1024;
  const httpRequest = request(new URL('/v2/keys/large', url), {
    method: 'PUT',
    agent: false,
    headers: { 'Content-Type': 'application/x-www-form-urlencoded', 'Content-Length': bytes + 1 },
  });
  httpRequest.on('error', () => undefined);
  httpRequest.write('value='.padEnd(bytes, 'x'));
  return httpRequest;
}
