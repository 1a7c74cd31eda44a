// Tests the controller's node operations against the in-memory runtime.
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { seededPrng, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { Controller } from '../../../src/daemon/controller/controller.js';
import { addNode, removeNode } from '../../../src/daemon/controller/scaling.js';
import { cleanStop } from '../../../src/model/runtime/runtime.js';
import type { ClusterPlan, RealEtcd } from '../../../src/model/plan/cluster-plan.js';
import type { ComposeContainer } from '../../../src/model/plan/compose-plan.js';
import { MemoryRuntime } from '../../support/memory-runtime.js';
import type { MemoryNode } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';
import { serve } from '../../support/serve.js';

function createFixture(
  clock: Clock = systemClock,
  etcd?: RealEtcd,
  workers = 1,
): {
  readonly runtime: MemoryRuntime;
  readonly controller: Controller;
  readonly plans: ClusterPlan[];
} {
  const plan = testPlan({ name: 'm', central: 3, workers }, { etcd });
  const runtime = new MemoryRuntime();
  const plans: ClusterPlan[] = [];
  const controller = new Controller({
    plan,
    runtime,
    writePlan: (newPlan) => plans.push(newPlan),
    clock,
    prng: seededPrng(1),
    logger: new RecordingLog(),
  });
  return { runtime, controller, plans };
}

describe('Controller', () => {
  it('reports every planned node as stopped before the boot', async () => {
    const { controller } = createFixture();

    const status = await controller.nodes.status();

    expect(status.nodes.map(({ name, state }) => `${name} ${state}`)).toEqual([
      'n1 stopped',
      'n2 stopped',
      'n3 stopped',
      'w1 stopped',
    ]);
    expect(status).toMatchObject({ state: 'stopped', leader: null, discovery: null });
  });

  it('fails the boot with the error of a node that cannot start', async () => {
    const { controller, runtime } = createFixture();
    runtime.nodes.get('n2')!.startError = new Error('etcd2 of n2 does not start');
    const steps: unknown[] = [];

    const booting = controller.boot((event) => steps.push(event), new AbortController().signal);

    await expect(booting).rejects.toThrow('etcd2 of n2 does not start');
    expect(steps).toContainEqual(expect.objectContaining({ name: 'discovery', state: 'done' }));
    expect(steps.at(-1)).toMatchObject({ name: 'central nodes', state: 'started' });
  });

  it('rejects an aborted boot with the abort reason', async () => {
    const { controller } = createFixture();
    const abort = new AbortController();
    // In-memory nodes never elect a leader, so the boot keeps waiting until it is aborted.
    const booting = controller.boot((event) => {
      const { name, state } = event as { readonly name: string; readonly state: string };
      if (name === 'central nodes' && state === 'started')
        abort.abort(new Error('aborted by test'));
    }, abort.signal);

    await expect(booting).rejects.toThrow('aborted by test');
  });

  // With real etcd, workers run the etcd gateway. It must start after the members, because it waits
  // a minute before retrying a member that was not up.
  it.each([
    ['built-in proxies together with the members', undefined, 'running'],
    [
      'an etcd gateway only after the members',
      { file: '/usr/bin/etcd', version: '3.4.23' },
      'stopped',
    ],
  ])('starts %s', async (_label, etcd, state) => {
    const { controller, runtime } = createFixture(systemClock, etcd);
    const abort = new AbortController();
    const booting = controller.boot((event) => {
      const { name } = event as { readonly name: string };
      if (name === 'central nodes') setImmediate(() => abort.abort(new Error('aborted by test')));
    }, abort.signal);

    await expect(booting).rejects.toThrow('aborted by test');

    expect(runtime.nodes.get('n3')!.state).toBe('running');
    expect(runtime.nodes.get('w1')!.state).toBe(state);
  });

  it("clears a node's `kill` fault when the node is started manually, but keeps its link faults", async () => {
    const { controller, runtime } = createFixture();
    for (const node of runtime.nodes.values()) await node.start();
    await controller.inject({ kind: 'kill', node: 'n1' }, 0);
    await controller.inject({ kind: 'cut', links: [{ from: 'n1', to: 'n2' }] }, 0);

    await controller.lifecycle.act('n1', 'start');

    const [n1] = (await controller.nodes.status()).nodes;
    expect(n1).toMatchObject({ state: 'running', faults: ['cut:n1>n2'] });
  });

  it('reports a unit as `active` on a running node and as `skipped` on a stopped node', async () => {
    const { controller, runtime } = createFixture();
    await runtime.nodes.get('n1')!.start();

    const [n1, n2] = (await controller.nodes.status()).nodes;

    expect(n1?.units).toEqual([{ name: 'etcd2.service', state: 'active' }]);
    expect(n2?.units).toEqual([{ name: 'etcd2.service', state: 'skipped', reason: 'stopped' }]);
  });

  it('marks an unresponsive member as slow, unless it is paused during the status query', async () => {
    const clock = new ManualClock();
    const { controller, runtime } = createFixture(clock);
    const requestedPaths = new Set<string>();
    const { url } = await serve(({ url = '' }) => {
      requestedPaths.add(url);
      if (requestedPaths.size < 2) return;
      void runtime.nodes.get('n2')!.pause();
      void clock.advance(1_000);
    });
    for (const name of ['n1', 'n2']) {
      const node = runtime.nodes.get(name)!;
      node.clientUrls.push(`${url}/${name}`);
      await node.start();
    }

    const { state, nodes } = await controller.nodes.status();

    expect(nodes.map((node) => [node.state, node.slowToAnswer])).toEqual([
      ['running', true],
      ['paused', undefined],
      ['stopped', undefined],
      ['stopped', undefined],
    ]);
    expect(state).toBe('no-quorum');
  });

  it('lists the existing nodes when given an unknown node', async () => {
    const { controller } = createFixture();

    await expect(controller.lifecycle.act('n9', 'stop')).rejects.toMatchObject({
      code: 'E_UNKNOWN_NODE',
      message: expect.stringContaining('no node "n9" in "m". Nodes: n1 n2 n3 w1') as string,
    });
  });

  it('rolls back a worker that fails to start, and frees its name', async () => {
    const { controller, runtime, plans } = createFixture();
    const create = runtime.create.bind(runtime);
    runtime.create = (plan) => {
      const node = create(plan);
      node.startError = new Error('no such program');
      return node;
    };

    await expect(addNode(controller, 'worker')).rejects.toThrow('no such program');
    await expect(addNode(controller, 'worker')).rejects.toThrow('no such program');

    const names = plans.map(({ nodes }) => nodes.map((node) => node.name).join(' '));
    expect(names).toEqual(['n1 n2 n3 w1 w2', 'n1 n2 n3 w1', 'n1 n2 n3 w1 w2', 'n1 n2 n3 w1']);
    expect(runtime.nodes.has('w2')).toBe(false);
  });

  it('never adds a node to the plan if the caller gives up during the preparations', async () => {
    const { controller, runtime, plans } = createFixture();
    for (const node of runtime.nodes.values()) await node.start();
    const interrupt = new AbortController();

    const added = addNode(controller, 'worker', interrupt.signal);
    interrupt.abort(new Error('given up'));

    await expect(added).rejects.toThrow('given up');
    expect(plans).toEqual([]);
  });

  it('clears the faults of a removed node', async () => {
    const { controller, runtime } = createFixture();
    for (const node of runtime.nodes.values()) await node.start();
    await controller.inject({ kind: 'kill', node: 'w1' }, 0);
    await controller.inject({ kind: 'cut', links: [{ from: 'w1', to: 'n1' }] }, 0);

    await removeNode(controller, 'w1');

    expect(controller.faults.list()).toEqual([]);
    expect((await controller.nodes.status()).nodes.map((node) => node.name)).toEqual([
      'n1',
      'n2',
      'n3',
    ]);
  });

  it('starts stopped nodes, but starts killed nodes only if the whole cluster is down', async () => {
    const { controller, runtime } = createFixture();
    const states = (): string => [...runtime.nodes.values()].map(({ state }) => state).join(' ');
    const startStoppedNodes = async (): Promise<string> => {
      const events: unknown[] = [];
      await controller.startDownNodes((event) => events.push(event), new AbortController().signal);
      return (events.at(-1) as { readonly text: string } | undefined)?.text ?? 'nothing';
    };
    for (const name of ['n1', 'n3']) await runtime.nodes.get(name)!.start();
    await controller.inject({ kind: 'kill', node: 'n1' }, 0);

    const startedFirst = await startStoppedNodes();
    const statesAfterFirst = states();
    for (const node of runtime.nodes.values()) await node.stop();
    const startedSecond = await startStoppedNodes();

    expect([startedFirst, statesAfterFirst]).toEqual(['n2 w1', 'killed running running running']);
    expect([startedSecond, states()]).toEqual(['n1 n2 n3 w1', 'running running running running']);
    expect(controller.faults.list()).toEqual([]);
    expect(await startStoppedNodes()).toBe('nothing');
  });

  it('stops workers before members during a graceful shutdown', async () => {
    const { controller, runtime } = createFixture();
    for (const node of runtime.nodes.values()) await node.start();
    const worker = runtime.nodes.get('w1')!;
    worker.slowUnits = ['db.service'];
    const messages: string[] = [];
    const states = (): readonly string[] => [...runtime.nodes.values()].map(({ state }) => state);

    const shutdown = controller.shutdown({ orderly: true, remove: false }, (text) =>
      messages.push(text),
    );
    await expect.poll(() => worker.isStopping).toBe(true);
    const statesWhileStopping = states();
    worker.finishStop({ killedUnits: ['db.service'], isKilled: false });
    await shutdown;

    expect(statesWhileStopping).toEqual(['running', 'running', 'running', 'running']);
    expect(messages).toEqual([expect.stringMatching(/^db\.service on w1 .*was killed/)]);
    expect(new Set(states())).toEqual(new Set(['killed']));
  });

  it('stops the members while a Compose service is still stopping, but not its dependency', async () => {
    const { controller, runtime } = createFixture(systemClock, undefined, 2);
    for (const node of runtime.nodes.values()) await node.start();
    const [db, app] = [runtime.nodes.get('w1')!, runtime.nodes.get('w2')!];
    const asService = (node: MemoryNode, service: string, uses: readonly string[]): void => {
      const dependsOn = uses.map((other) => ({ service: other }));
      node.plan = { ...node.plan, compose: { service, dependsOn } as unknown as ComposeContainer };
    };
    asService(db, 'db', []);
    asService(app, 'app', ['db']);
    app.slowUnits = ['app.service'];

    const shutdown = controller.shutdown({ orderly: true, remove: false });
    await expect
      .poll(() => [...runtime.nodes.values()].map(({ state }) => state))
      .toEqual(['stopped', 'stopped', 'stopped', 'running', 'running']);
    app.finishStop(cleanStop);
    await shutdown;

    expect(runtime.closed).toBe(true);
  });

  it("stops no member before etcd's clients have stopped on all members", async () => {
    const { controller, runtime } = createFixture();
    for (const node of runtime.nodes.values()) await node.start();
    let finishClients: (() => void) | undefined;
    runtime.nodes.get('n2')!.stopStoreClients = () =>
      new Promise((resolve) => {
        finishClients = () => resolve({ killedUnits: ['db.service'], isKilled: false });
      });
    const messages: string[] = [];

    const shutdown = controller.shutdown({ orderly: true, remove: false }, (text) =>
      messages.push(text),
    );
    await expect.poll(() => finishClients).toBeDefined();
    await new Promise((resolve) => setImmediate(resolve));
    const states = [...runtime.nodes.values()].map(({ state }) => state);
    finishClients?.();
    await shutdown;

    expect(states).toEqual(['running', 'running', 'running', 'stopped']);
    expect(messages).toEqual([expect.stringMatching(/^db\.service on n2 .*was killed/)]);
  });

  it("keeps the members' services running until the workers have stopped", async () => {
    const { controller, runtime } = createFixture();
    for (const node of runtime.nodes.values()) await node.start();
    const worker = runtime.nodes.get('w1')!;
    const stop = worker.stop.bind(worker);
    worker.stop = () => new Promise((resolve) => setImmediate(resolve)).then(stop);
    let workerState: string | undefined;
    runtime.nodes.get('n2')!.stopStoreClients = () => {
      workerState = worker.state;
      return Promise.resolve({ killedUnits: [], isKilled: false });
    };

    await controller.shutdown({ orderly: true, remove: false });

    expect(workerState).toBe('stopped');
  });

  it('shuts down even if a member cannot stop its clients first', async () => {
    const { controller, runtime } = createFixture();
    for (const node of runtime.nodes.values()) await node.start();
    runtime.nodes.get('n2')!.stopStoreClients = () => Promise.reject(new Error('no systemd yet'));

    await controller.shutdown({ orderly: true, remove: false });

    expect(runtime.closed).toBe(true);
  });

  it('cuts a graceful shutdown short on `killAll()`', async () => {
    const { controller, runtime } = createFixture();
    for (const node of runtime.nodes.values()) await node.start();
    runtime.nodes.get('w1')!.slowUnits = ['db.service'];
    const shutdown = controller.shutdown({ orderly: true, remove: false });
    await expect.poll(() => runtime.nodes.get('w1')!.isStopping).toBe(true);

    await controller.killAll();

    await expect(shutdown).resolves.toBeUndefined();
  });

  it('does not time out a reboot while it waits for a slow unit to stop', async () => {
    const clock = new ManualClock();
    const { controller, runtime } = createFixture(clock);
    const node = runtime.nodes.get('n1')!;
    await node.start();
    node.slowUnits = ['db.service'];
    const messages: string[] = [];

    const reboot = controller.lifecycle.act('n1', 'reboot', (text) => messages.push(text));
    await expect.poll(() => node.isStopping).toBe(true);
    await clock.advance(10 * 60_000);
    node.finishStop(cleanStop);
    await reboot;

    expect(messages).toEqual(['n1 is waiting for db.service to stop']);
    expect(node.state).toBe('running');
  });

  it('stops every node and closes the runtime on shutdown', async () => {
    const { controller, runtime } = createFixture();
    for (const node of runtime.nodes.values()) await node.start();

    await controller.shutdown({ orderly: true, remove: false });

    expect([...runtime.nodes.values()].map((node) => node.state)).toEqual(
      Array.from({ length: 4 }, () => 'killed'),
    );
    expect(runtime.closed).toBe(true);
  });
});
