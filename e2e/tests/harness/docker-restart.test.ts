// Tests that a cluster survives a restart (as in an upgrade) and a crash of the Docker daemon. The
// tests run only if CORRAL_TEST_ENGINE is set to a script that restarts a dedicated Docker daemon,
// such as tools/engine.sh.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { useNodeImage } from '@corral/cluster/testing';
import { reportNotTested } from '@corral/kit/testing';
import { sharedTest } from 'corral/vitest';
import { describe, expect } from 'vitest';
import { findDaemonPid } from '../../support/docker.js';
import { canBoot } from '../../support/each-runtime.js';
import {
  centralNodeNames,
  expectNoDataLoss,
  pollNodes,
  startWorkload,
} from '../../support/helpers.js';

const engineScript = process.env['CORRAL_TEST_ENGINE'];
const canRestart = engineScript !== undefined && canBoot('docker');
if (engineScript === undefined && canBoot('docker')) {
  reportNotTested('Docker daemon restarts are not tested here: CORRAL_TEST_ENGINE is not set');
}

function killDockerDaemon(): void {
  process.kill(Number(readFileSync('/var/run/docker.pid', 'utf8')), 'SIGKILL');
}

function controlDockerDaemon(action: 'start' | 'restart'): void {
  execFileSync(engineScript ?? '', [action], { stdio: 'ignore' });
}

const it = sharedTest.extend(
  'spec',
  { scope: 'file' },
  { runtime: 'docker', workers: 1, failover: 'quick' },
);

describe.runIf(canRestart)('a Docker cluster', () => {
  useNodeImage();

  it.for(['restart', 'crash'] as const)(
    'keeps its addresses, data, partitions and stopped nodes across a dockerd %s',
    async (cause, { cluster }) => {
      const [leader = '', follower = '', stoppedNode = ''] = centralNodeNames(
        await cluster.status(),
      );
      const before = await cluster.status();
      const workload = await startWorkload(cluster, [leader, follower]);
      await workload.progress(50, 10_000);
      await workload.halt();
      await cluster.partition(['w1'], [leader], { oneWay: true });
      await cluster.act(stoppedNode, 'stop');
      const daemonPid = findDaemonPid(cluster.folder);
      expect(daemonPid).toBeDefined();

      if (cause === 'crash') killDockerDaemon();
      controlDockerDaemon(cause === 'crash' ? 'start' : 'restart');
      await cluster.waitFor.until(
        'the nodes to come back',
        ({ nodes }) =>
          nodes.filter(({ state }) => state === 'running').length === 3 ? true : undefined,
        { within: '90s' },
      );
      await cluster.waitFor.leader({ within: '60s' });
      const stoppedNodeState = (await cluster.resolve(stoppedNode)).state;
      // Wait for the partition to take effect again. Its firewall rules were lost when the
      // container stopped, and Corral's daemon restores them once the container starts.
      const curl = ['curl', '-s', '-o', '/dev/null', '--max-time', '1'];
      await pollNodes(
        'the link to be cut again',
        async () => {
          const { code } = await cluster.exec('w1', [...curl, `http://${leader}:2379/version`]);
          return code === 28 ? true : undefined;
        },
        20_000,
      );
      await cluster.heal();
      await cluster.act(stoppedNode, 'start');
      await cluster.waitFor.healthy({ within: '60s' });

      expect(stoppedNodeState).toBe('stopped');
      expect(findDaemonPid(cluster.folder)).toBe(daemonPid);
      const nodeIdentities = ({ nodes }: typeof before): unknown =>
        nodes.map(({ name, address, clientUrls, memberId, container }) => [
          name,
          address,
          clientUrls,
          memberId,
          container,
        ]);
      expect(nodeIdentities(await cluster.status())).toEqual(nodeIdentities(before));
      await expectNoDataLoss(workload);
    },
  );
});
