// Tests the rollout of new code: the node order, the health checks between steps, and the rollback.
import { describe, expect, it } from 'vitest';
import { listCode, addHashAndSourceMap } from '../../../src/model/installation/code-files.js';
import { FakeCluster } from './fake-cluster.js';

const goodCode = addHashAndSourceMap('good');

function codeHashes(
  cluster: FakeCluster,
  ...names: readonly string[]
): readonly (string | undefined)[] {
  return names.map((name) => listCode(cluster.node(name).devDir)['etcd2']);
}

describe('rolling out code', () => {
  it('updates workers first, then followers, and the leader last', async () => {
    const cluster = await FakeCluster.start();

    const report = await cluster.rollOut('good');

    expect(cluster.events).toEqual([
      'restart etcd2.service w1',
      'restart etcd2.service w2',
      'restart etcd2.service n2',
      'restart etcd2.service n3',
      'restart etcd2.service n1',
    ]);
    expect(report.nodes.map(({ node, was, now }) => [node, was, now])).toEqual(
      ['w1', 'w2', 'n2', 'n3', 'n1'].map((name) => [name, null, goodCode.hash]),
    );
    expect(cluster.node('n2').code).toBe(goodCode.text);
  });

  it('reports each step with the old and new code hashes', async () => {
    const cluster = await FakeCluster.start(3, 0);
    await cluster.install('n2', 'before');

    await cluster.rollOut('good', ['n2', 'n3']);

    const oldHash = addHashAndSourceMap('before').hash;
    expect(
      cluster.rolloutEvents.map((event) => ('text' in event ? event.text : event.name)),
    ).toEqual([
      'n2',
      `${oldHash} → ${goodCode.hash} · follower, term 2, applied 40`,
      'n3',
      `installed code → ${goodCode.hash} · follower, term 2, applied 40`,
    ]);
  });

  it('updates only the named nodes', async () => {
    const cluster = await FakeCluster.start();

    await cluster.rollOut('good', ['n1', 'w1']);

    expect(cluster.events).toEqual(['restart etcd2.service w1', 'restart etcd2.service n1']);
    expect(codeHashes(cluster, 'w1', 'n1', 'n2')).toEqual([
      goodCode.hash,
      goodCode.hash,
      undefined,
    ]);
  });

  it('does not restart a node that already runs the code', async () => {
    const cluster = await FakeCluster.start(3, 0);
    await cluster.install('n3', 'good');

    const { nodes } = await cluster.rollOut('good');

    expect(cluster.events).toEqual(['restart etcd2.service n2', 'restart etcd2.service n1']);
    expect(nodes.find(({ node }) => node === 'n3')).toEqual({
      node: 'n3',
      was: goodCode.hash,
      now: goodCode.hash,
      ms: 0,
    });
  });

  it('skips a node that is down, but fails if that node was explicitly requested', async () => {
    const cluster = await FakeCluster.start(3, 0);
    await cluster.node('n3').kill();

    const report = await cluster.rollOut('good');
    const namedRollout = cluster.rollOut('other', ['n2', 'n3']);

    expect(report.skipped).toEqual([{ node: 'n3', why: 'is killed' }]);
    expect(cluster.rolloutEvents).toContainEqual({
      kind: 'warning',
      text: 'n3 is killed: skipped',
    });
    await expect(namedRollout).rejects.toMatchObject({
      code: 'E_FAILED',
      message: 'n3 is killed; no node was changed',
      remedies: ['corral node start n3 -n m'],
    });
    expect(codeHashes(cluster, 'n2', 'n3')).toEqual([goodCode.hash, undefined]);
  });

  it('refuses to begin a rollout without a quorum', async () => {
    const cluster = await FakeCluster.start(3, 0);
    await cluster.node('n3').kill();
    await cluster.node('n2').kill();

    await expect(cluster.rollOut('good')).rejects.toMatchObject({ code: 'E_NO_QUORUM' });
    expect(codeHashes(cluster, 'n1')).toEqual([undefined]);
  });

  it('warns that writes will block while the only member restarts', async () => {
    const cluster = await FakeCluster.start(1, 0);

    await cluster.rollOut('good');

    expect(cluster.rolloutEvents[0]).toEqual({
      kind: 'warning',
      text: 'only 1 central node: writes block while it restarts',
    });
  });

  it('stops after the current node when interrupted', async () => {
    const cluster = await FakeCluster.start(3, 0);
    cluster.node('n2').onEvent = () => cluster.interrupt();

    const { nodes } = await cluster.rollOut('good');

    expect(nodes.map(({ node }) => node)).toEqual(['n2']);
    expect(codeHashes(cluster, 'n2', 'n3')).toEqual([goodCode.hash, undefined]);
  });

  // Stopping fleetd gracefully would also stop the units that it runs.
  it('kills fleetd to restart it, and leaves the store running', async () => {
    const cluster = await FakeCluster.start(1, 0);

    await cluster.rollOut('x', undefined, 'fleet');

    expect(cluster.events).toEqual(['kill and restart fleet.service n1']);
    expect(cluster.rolloutEvents).toEqual([
      { kind: 'step', name: 'n1', state: 'started' },
      expect.objectContaining({ text: expect.stringMatching(/ · running$/) as string }),
    ]);
  });

  it('reboots the node to update `cloudinit`, but restarts nothing to update `etcdctl`', async () => {
    const cluster = await FakeCluster.start(3, 0);

    await cluster.rollOut('x', ['n2'], 'cloudinit');
    await cluster.rollOut('y', ['n2'], 'etcdctl');

    expect(cluster.events).toEqual(['stop n2', 'start n2']);
    expect(Object.keys(listCode(cluster.node('n2').devDir))).toEqual([
      'coreos-cloudinit',
      'etcdctl',
    ]);
  });
});

describe('rolling out code while a member is paused in a debugger', () => {
  const pauseMs = 600_000;

  function pause(cluster: FakeCluster, name: string, onTimeout: () => void): void {
    cluster.pausedNodes.add(name);
    cluster.clock.setTimer(pauseMs, onTimeout);
  }

  it('restarts no node until the member is resumed', async () => {
    const cluster = await FakeCluster.start(3, 0);
    pause(cluster, 'n2', () => {
      cluster.events.push('resume');
      cluster.pausedNodes.clear();
    });

    await cluster.rollOut('good', ['n2']);

    expect(cluster.events).toEqual(['resume', 'restart etcd2.service n2']);
    expect(cluster.rolloutEvents[0]).toEqual({
      kind: 'warning',
      text: 'n2 is paused in a debugger: waiting until you resume it or disconnect',
    });
  });

  it('is neither finished nor rolled back while a member is paused in its health check', async () => {
    const cluster = await FakeCluster.start(3, 0);
    const { events } = cluster;
    cluster.node('n2').onEvent = (event) => {
      events.push(event);
      pause(cluster, 'n2', () => {
        events.push('resume');
        cluster.pausedNodes.clear();
      });
    };

    await cluster.rollOut('good', ['n2']).then(() => events.push('finish'));

    expect(events).toEqual(['restart etcd2.service n2', 'resume', 'finish']);
  });

  it('does not roll back a member that is paused in its health check when it is interrupted', async () => {
    const cluster = await FakeCluster.start(3, 0);
    cluster.node('n2').onEvent = () => pause(cluster, 'n2', () => cluster.interrupt());

    await cluster.rollOut('good', ['n2']);

    expect(codeHashes(cluster, 'n2')).toEqual([goodCode.hash]);
  });
});

describe('rolling out unhealthy code', () => {
  it.each([
    ['does not come up', "console.error('boom'); process.exit(1)", /does not come up/],
    ['exits after starting', '// dies', /its store exited again/],
    ['never catches up', '// lags', /it has applied the log only up to index 3 of 40 after 10 s/],
    ['finds no leader', '// splits', /it has no leader after 10 s/],
  ])('rolls back the node and touches no other when the code %s', async (_name, code, message) => {
    const cluster = await FakeCluster.start(3, 0);
    await cluster.install('n2', 'before');

    const error = await cluster.rollOut(code).catch((thrown: unknown) => thrown);

    const oldCode = addHashAndSourceMap('before');
    expect(error).toMatchObject({ code: 'E_DEV_WORSE', exitCode: 1 });
    expect(String(error)).toMatch(message);
    expect(String(error)).toContain(`n2 was rolled back to ${oldCode.hash}`);
    expect(cluster.events).toEqual(['restart etcd2.service n2', 'restart etcd2.service n2']);
    expect(cluster.node('n2').code).toBe(oldCode.text);
    expect(codeHashes(cluster, 'n1', 'n3')).toEqual([undefined, undefined]);
    expect((await cluster.status()).state).toBe('healthy');
  });

  it('shortens the health check to two seconds after an interrupt', async () => {
    const cluster = await FakeCluster.start(3, 0);
    cluster.node('n2').onEvent = () => cluster.interrupt();

    await expect(cluster.rollOut('// lags')).rejects.toThrow(
      /it has applied the log only up to index 3 of 40 after 2 s\. n2 was rolled back to the installed code/,
    );
  });

  it('reports the last log lines of the new code', async () => {
    const cluster = await FakeCluster.start(3, 0);

    const error = await cluster
      .rollOut("console.error('boom'); process.exit(1)")
      .catch((thrown: unknown) => thrown);

    expect(error).toMatchObject({ details: { node: 'n2', log: ['boom'] } });
    expect(String(error)).toContain('n2 was rolled back to the installed code');
  });

  it('rolls back a worker that does not respond to a read', async () => {
    const cluster = await FakeCluster.start();
    cluster.unresponsiveWorkers.add('w1');

    const error = await cluster.rollOut('good').catch((thrown: unknown) => thrown);

    expect(String(error)).toContain(
      'failed the health check on w1: its store is not responding after 10 s',
    );
    expect(String(error)).toContain('w1 was rolled back to the installed code, but is not healthy');
    expect(codeHashes(cluster, 'w1', 'w2')).toEqual([undefined, undefined]);
  });

  it.each([
    [[], 'corral logs w1'],
    [['cut:w1>n1'], 'corral fault heal --all'],
  ])('with the active faults %j, first suggests `%s`', async (faults, remedy) => {
    const cluster = await FakeCluster.start();
    cluster.unresponsiveWorkers.add('w1');
    cluster.faults.set('w1', faults);

    await expect(cluster.rollOut('good')).rejects.toHaveProperty(
      'remedies.0',
      expect.stringContaining(remedy),
    );
  });

  it('also rolls back a node that was updated earlier and has crashed since', async () => {
    const cluster = await FakeCluster.start(5, 0);
    const { onEvent } = cluster.node('n4');
    cluster.node('n4').onEvent = (event) => {
      onEvent(event);
      // n2 crashes because of the code that it received in the first step.
      if (cluster.events.length === 3) cluster.node('n2').crashed = true;
    };

    const error = await cluster.rollOut('good').catch((thrown: unknown) => thrown);

    expect(String(error)).toMatch(
      /failed the health check on n4: the cluster is degraded, can lose 1 \(it was/,
    );
    expect(String(error)).toMatch(
      /n2 was rolled back to the installed code, n4 was rolled back to the installed code/,
    );
    expect(String(error)).toContain('n3 kept the new code');
    expect(cluster.events.slice(3)).toEqual([
      'restart etcd2.service n2',
      'restart etcd2.service n4',
    ]);
    expect(codeHashes(cluster, 'n2', 'n3', 'n4', 'n5')).toEqual([
      undefined,
      goodCode.hash,
      undefined,
      undefined,
    ]);
  });

  it('fails the rollout when a second node goes down in an already degraded cluster', async () => {
    const cluster = await FakeCluster.start(5, 0);
    await cluster.node('n5').kill();
    const { onEvent } = cluster.node('n3');
    cluster.node('n3').onEvent = (event) => {
      onEvent(event);
      if (cluster.events.length === 2) cluster.node('n2').crashed = true;
    };

    const error = await cluster.rollOut('good').catch((thrown: unknown) => thrown);

    expect(String(error)).toContain(
      'failed the health check on n3: the cluster is degraded, can lose 0 (it was degraded, can lose 1)',
    );
    expect(codeHashes(cluster, 'n1', 'n2', 'n3', 'n4')).toEqual(Array(4).fill(undefined));
  });
});

describe('rolling out on a busy host', () => {
  it("does not fail a slow member's health check while other members are slow too", async () => {
    const cluster = await FakeCluster.start(3, 0);
    const { onEvent } = cluster.node('n2');
    cluster.node('n2').onEvent = (event) => {
      onEvent(event);
      // Polling backs off to 40 ms on the fake clock, so 2,000 polls last about 80 s.
      for (const name of ['n2', 'n3']) cluster.slowPolls.set(name, 2_000);
    };

    const { nodes } = await cluster.rollOut('good', ['n2']);

    expect(nodes.map(({ node, now }) => [node, now])).toEqual([['n2', goodCode.hash]]);
  });

  it('counts a slow member as healthy when recording the health before the rollout', async () => {
    const cluster = await FakeCluster.start(3, 0);
    cluster.slowPolls.set('n3', 5);
    cluster.node('n2').onEvent = () => void (cluster.node('n3').crashed = true);

    await expect(cluster.rollOut('good', ['n2'])).rejects.toThrow(
      'the cluster is degraded, can lose 0 (it was healthy, can lose 1)',
    );
  });
});

describe('removing rolled-out code', () => {
  it('restarts only the nodes that had the code, one at a time', async () => {
    const cluster = await FakeCluster.start();
    await cluster.install('n1', 'good');
    await cluster.install('w2', 'good');

    const { nodes } = await cluster.rollOut(undefined);

    expect(cluster.events).toEqual(['restart etcd2.service w2', 'restart etcd2.service n1']);
    expect(nodes.filter(({ was }) => was !== null).map(({ node }) => node)).toEqual(['w2', 'n1']);
    expect(cluster.node('n1').code).toBeUndefined();
  });

  it('does not mistake a concurrent manual restart for a crash', async () => {
    const cluster = await FakeCluster.start(3, 0);
    await cluster.install('n2', 'good');
    const n2 = cluster.node('n2');
    let inspectCount = 0;
    n2.onInspect = async () => {
      inspectCount += 1;
      // The first inspection gets the PID that the rollout monitors. Simulate a manual restart
      // during the second.
      if (inspectCount !== 2) return;
      cluster.commandCounts.set('n2', 1);
      await n2.restartUnit('etcd2.service');
    };

    const { nodes } = await cluster.rollOut(undefined);

    expect(nodes.filter(({ was }) => was !== null).map(({ node }) => node)).toEqual(['n2']);
    expect(inspectCount).toBe(3);
  });

  it('removes the code even from killed nodes and without a quorum', async () => {
    const cluster = await FakeCluster.start(3, 0);
    await cluster.rollOut('good');
    await cluster.node('n2').kill();
    await cluster.node('n3').kill();
    cluster.events.length = 0;

    await cluster.rollOut(undefined);

    expect(codeHashes(cluster, 'n1', 'n2', 'n3')).toEqual([undefined, undefined, undefined]);
    expect(cluster.events).toEqual(['restart etcd2.service n1']);
    expect((await cluster.node('n2').inspect()).state).toBe('killed');
  });
});
