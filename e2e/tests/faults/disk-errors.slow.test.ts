// Makes a member's disk fail.
import { systemClock } from '@corral/kit';
import { expect } from 'corral/vitest';
import { readMemberLog } from '../../support/helpers.js';
import { findMemberPid, readProcessState } from '../../support/member-process.js';
import { centralConfig } from './support/cloud-config.js';
import { recover } from './support/faults.js';
import { longestGapMs, measureMs } from './support/latency.js';
import {
  failoverMsMax,
  listMembers,
  shortTimeout,
  testWith,
  waitForWrites,
} from './support/matrix-test.js';

const central = centralConfig({ service: ['RestartSec=1s', 'StartLimitInterval=0'] });

testWith({ store: 'corral', cloudConfigs: { central } })(
  'a leader whose log write fails with EIO exits within 1 s, is replaced, and restarts intact',
  async ({ cluster, monitor, startLoad, limits }) => {
    const [leader] = await listMembers(cluster);
    const workload = await startLoad({ ...shortTimeout, clients: 6 });
    const pid = await findMemberPid(cluster, leader);
    monitor.allowCrash(leader);
    const from = systemClock.now();

    await cluster.failDisk(leader);
    const exitMs = await measureMs(() => expect.poll(() => readProcessState(pid)).toBe('gone'));
    await waitForWrites(workload, 50);

    limits.expectDuration('the exit', exitMs, 1_000);
    limits.expectDuration(
      'the longest write gap',
      longestGapMs(workload.history, { from }),
      failoverMsMax,
    );
    expect(await readMemberLog(cluster, leader)).toContain('EIO');
    await recover(cluster);
  },
);
