// Tests the daemon process when a command dies early, when the daemon exits during a request, and
// when two commands race.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Cluster } from '../../src/client/cluster.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import { createTempDir } from '../support/temp-dir.js';
import { testPlan } from '../support/plan.js';

const daemonMain = join(import.meta.dirname, '../../dist/daemon/main.js');
const plan = testPlan({ name: 'k' }, { number: 244, discoveryPort: 0 });

function createState(): ClusterState {
  const home = createTempDir();
  return new ClusterState(home, 'k');
}

describe('a daemon that receives no boot request', () => {
  it.each([
    ['up', false],
    ['start', true],
  ])('exits in `%s` mode (keeps the cluster directory: %s)', async (mode, keepsDir) => {
    const state = createState();
    expect(state.createPlan(plan, process.pid)).toBe(true);

    const daemon = spawn(process.execPath, [daemonMain, state.dir, mode, '100'], {
      stdio: 'ignore',
    });
    onTestFinished(() => void daemon.kill('SIGKILL'));

    expect(await once(daemon, 'exit')).toEqual([0, null]);
    expect(existsSync(state.dir)).toBe(keepsDir);
  });
});

it("creates a node's files with the usual modes, whatever the user's umask is", async () => {
  const previousUmask = process.umask(0o027);
  onTestFinished(() => void process.umask(previousUmask));

  await using cluster = await Cluster.up({
    home: createTempDir(),
    spec: { name: 'umask', central: 1, workers: 0, cloudConfigs: {}, ignoreUnknown: false },
    environment: process.env,
    isTemporary: true,
  });

  const readMode = (path: string): number =>
    statSync(join(cluster.folder, 'nodes/n1/root', path)).mode & 0o777;
  expect(['etc', 'etc/passwd'].map(readMode)).toEqual([0o755, 0o644]);
});

describe('a daemon that exits during a request', () => {
  async function attachToExitingDaemon(): Promise<{
    readonly cluster: Cluster;
    readonly state: ClusterState;
  }> {
    const state = createState();
    state.createPlan(plan, process.pid);
    // The first connection only probes for a daemon. The second one carries the request.
    let connectionCount = 0;
    const daemon = createServer((socket) => {
      connectionCount += 1;
      if (connectionCount === 2) daemon.close();
      socket.destroy();
    });
    daemon.listen({ path: state.socketPath() });
    await once(daemon, 'listening');
    onTestFinished(() => void daemon.close());
    return { state, cluster: Cluster.attach(join(state.dir, '../..'), 'k') };
  }

  it('makes `status()` report a stopped cluster instead of throwing', async () => {
    const { cluster } = await attachToExitingDaemon();

    expect(await cluster.status()).toMatchObject({ name: 'k', state: 'stopped' });
  });

  it('does not prevent the cluster from being removed', async () => {
    const { cluster, state } = await attachToExitingDaemon();

    await cluster.down();

    expect(state.exists).toBe(false);
  });
});

describe('creating the cluster state', () => {
  it('keeps the first plan when two commands create the same cluster', () => {
    const state = createState();
    const secondState = new ClusterState(join(state.dir, '../..'), 'k');

    expect(state.createPlan(plan, process.pid)).toBe(true);
    expect(secondState.createPlan({ ...plan, token: 'other' }, process.pid)).toBe(false);

    expect(secondState.readPlan().token).toBe('t');
    expect(readdirSync(state.dir).sort()).toEqual(['maker', 'plan.json']);
  });

  it('resolves a relative home to an absolute directory', () => {
    const state = new ClusterState('home', 'k');

    expect(state.dir).toBe(join(process.cwd(), 'home/clusters/k'));
  });
});
