// The contract tests that every runtime must pass (src/model/runtime/runtime.ts).
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import type { DirectedLink } from '@corral/check';
import type { ClusterError } from '../../src/model/errors.js';
import { healthyLinkRule } from '../../src/model/runtime/runtime.js';
import type { LinkRule, NodeHandle, NodeRuntime } from '../../src/model/runtime/runtime.js';
import { describeMachine } from './machine/machine.contract.js';
import { useNodeImage } from '../../src/testing/containers.js';

export type RuntimeUnderTest = AsyncDisposable & {
  readonly runtime: NodeRuntime;
  /** Two central nodes that have not been started. */
  readonly nodes: readonly [NodeHandle, NodeHandle];
  /** The expected result of probing a node that is down: 'silent' if it behaves like a powered-off machine. */
  readonly probeResultWhenDown: 'refused' | 'silent';
};

const cutRule: LinkRule = { ...healthyLinkRule, cut: true };
const refuseRule: LinkRule = { ...healthyLinkRule, refuse: true };
const activeStore = expect.objectContaining({
  name: 'etcd2.service',
  state: 'active',
}) as unknown;

export function describeRuntime(
  name: string,
  createFixture: () => Promise<RuntimeUnderTest>,
  { hasMachine = true } = {},
): void {
  describe(`the ${name} runtime`, () => {
    if (name === 'docker') useNodeImage();
    // Nodes boot slowly on some runtimes, so all tests share two nodes, and each test first puts
    // them in the state that it needs.
    let fixture: RuntimeUnderTest;
    beforeAll(async () => {
      fixture = await createFixture();
      return () => fixture[Symbol.asyncDispose]();
    });

    async function startBothNodes(): Promise<readonly [NodeHandle, NodeHandle]> {
      await Promise.all(fixture.nodes.map((node) => node.start()));
      return fixture.nodes;
    }

    async function startFirstNodeOnly(): Promise<readonly [NodeHandle, NodeHandle]> {
      const [first, second] = fixture.nodes;
      if ((await second.inspect()).state === 'running') await second.kill();
      await first.start();
      return fixture.nodes;
    }

    it('reports the node state after `start`, `kill`, `reboot` and `stop`', async () => {
      const [node] = fixture.nodes;
      const snapshots = [await node.inspect()];

      for (const action of ['start', 'kill', 'reboot', 'stop', 'start'] as const) {
        await node[action]();
        snapshots.push(await node.inspect());
      }

      const states = snapshots.map(({ state }) => state);
      expect(states).toEqual(['stopped', 'running', 'killed', 'running', 'stopped', 'running']);
      for (const { state, pid, units } of snapshots) {
        if (state !== 'running') expect(pid).toBeNull();
        else {
          expect(units).toContainEqual(activeStore);
          expect(pid).toBeGreaterThan(0);
        }
      }
    });

    it('reboots a running node', async () => {
      const [node] = fixture.nodes;
      await node.start();
      const before = await node.inspect();

      await node.reboot();

      const after = await node.inspect();
      expect(after.state).toBe('running');
      expect(after.units).toContainEqual(activeStore);
      if (before.container === null) expect(after.pid).not.toBe(before.pid);
    });

    it('keeps a node down if it is killed while starting', async () => {
      const [, node] = await startFirstNodeOnly();

      const starting = node.start().catch((error: unknown) => error);
      await node.kill();
      await starting;

      const { state, pid } = await node.inspect();
      // On some runtimes, a node that had not started running yet is reported as stopped.
      expect(['killed', 'stopped']).toContain(state);
      expect(pid).toBeNull();
    });

    it('rejects pausing a node that is not running', async () => {
      const [, node] = await startFirstNodeOnly();
      const before = await node.inspect();

      await expect(node.pause()).rejects.toMatchObject({ code: 'E_FAILED' });
      expect((await node.inspect()).state).toBe(before.state);
    });

    it('rejects restarting an unknown unit or a unit on a stopped node', async () => {
      const [node, other] = await startFirstNodeOnly();
      const before = await other.inspect();

      await expect(node.restartUnit('nosuch.service')).rejects.toMatchObject({ code: 'E_FAILED' });
      await expect(other.restartUnit('etcd2.service')).rejects.toMatchObject({ code: 'E_FAILED' });
      expect((await other.inspect()).state).toBe(before.state);
    });

    it("can restart a unit repeatedly without hitting systemd's start limit", async () => {
      const [node] = await startFirstNodeOnly();
      const pids = new Set([(await node.inspect()).pid]);

      // Six restarts are one more than a unit's default start limit.
      for (let i = 0; i < 6; i += 1) {
        await node.restartUnit('etcd2.service');
        pids.add((await node.inspect()).pid);
      }

      const info = await node.inspect();
      expect(pids.size).toBe(7);
      expect(pids).not.toContain(null);
      expect(info.state).toBe('running');
      expect(info.units).toContainEqual(activeStore);
    });

    it('runs the code in `devDir` instead of the built-in program until it is removed, even if it crashes', async () => {
      const [node] = await startFirstNodeOnly();
      const devFile = join(node.devDir, 'etcd2.mjs');
      mkdirSync(node.devDir, { recursive: true });

      writeFileSync(devFile, "console.error('broken on purpose'); process.exit(1);\n");
      const failure = await node.restartUnit('etcd2.service').catch((error: unknown) => error);
      const broken = await node.inspect();
      rmSync(devFile);
      await node.restartUnit('etcd2.service');
      const fixed = await node.inspect();

      expect(failure).toMatchObject({ code: 'E_FAILED' });
      // The last log line must come from the store, not from its supervisor.
      const { log } = (failure as ClusterError).details as { readonly log: readonly string[] };
      expect(log.at(-1)).toContain('broken on purpose');
      expect(broken).toMatchObject({ state: 'running', pid: null });
      expect(fixed.pid).toBeGreaterThan(0);
    });

    it('freezes a paused node and resumes the same process on `start`', async () => {
      const [first, second] = await startBothNodes();
      const link = { from: first.plan.name, to: second.plan.name };
      const before = await second.inspect();

      await second.pause();
      const paused = await second.inspect();
      const probeWhilePaused = await fixture.runtime.probeLink(link);
      await second.start();
      const after = await second.inspect();

      expect([paused.state, after.state]).toEqual(['paused', 'running']);
      expect([paused.pid, after.pid]).toEqual([before.pid, before.pid]);
      expect(probeWhilePaused).toBe('silent');
      expect(await fixture.runtime.probeLink(link)).toBe('passes');
    });

    it('applies and clears `cut` and `refuse` rules on a link between two nodes', async () => {
      const { runtime } = fixture;
      const [first, second] = (await startBothNodes()).map((node) => node.plan.name) as [
        string,
        string,
      ];
      const forward = { from: first, to: second };
      const backward = { from: second, to: first };

      expect(await probeAfterEachRule(runtime, forward, backward)).toEqual(expectedProbeResults);
    });

    it('applies and clears `cut` and `refuse` rules on the link between clients and a node', async () => {
      const { runtime } = fixture;
      const [first] = (await startBothNodes()).map((node) => node.plan.name) as [string, string];
      const forward = { from: 'client', to: first };
      const backward = { from: first, to: 'client' };

      expect(await probeAfterEachRule(runtime, forward, backward)).toEqual(expectedProbeResults);
    });

    it("holds back the close of a client's connection, and then resets it", async (context) => {
      const { runtime } = fixture;
      const [node] = await startFirstNodeOnly();
      if (runtime.holdCloses === undefined) return context.skip('the runtime has no relays');
      const { hostname, port } = new URL(node.doorUrls[0] ?? '');
      const socket = connect(Number(port), hostname);
      const closed = once(socket, 'end').catch((error: unknown) => error);
      socket.write('GET /version HTTP/1.1\r\nHost: node\r\n\r\n');
      await once(socket, 'data');

      await runtime.holdCloses(node.plan.name, true);
      await node.kill();
      await runtime.probeLink({ from: 'client', to: node.plan.name });
      expect(socket.readyState).toBe('open');

      await runtime.holdCloses(node.plan.name, false);
      expect(await closed).toMatchObject({ code: 'ECONNRESET' });
    });

    it('reports a link to a node that is down as unreachable', async () => {
      const [first, second] = await startBothNodes();

      await second.kill();

      const link = { from: first.plan.name, to: second.plan.name };
      expect(await fixture.runtime.probeLink(link)).toBe(fixture.probeResultWhenDown);
    });

    it('exposes the discovery URL only while the discovery service is running', async () => {
      const { discovery } = fixture.runtime;
      const initialUrl = discovery.url;

      await discovery.stop();
      const urlWhileStopped = discovery.url;
      await discovery.start();
      await discovery.start();

      expect(initialUrl).toMatch(/^http/);
      expect(urlWhileStopped).toBeUndefined();
      expect(discovery.url).toBe(initialUrl);
    });

    if (hasMachine)
      describeMachine(
        async () => (await startFirstNodeOnly())[0],
        () => fixture.runtime,
      );
  });
}

/** The expected results of `probeAfterEachRule`: one initial probe, then one after each rule. */
const expectedProbeResults = [
  'passes',
  'silent',
  'passes',
  'silent',
  'passes',
  'refused',
  'passes',
];

async function probeAfterEachRule(
  runtime: NodeRuntime,
  forward: DirectedLink,
  backward: DirectedLink,
): Promise<readonly string[]> {
  const results: string[] = [await runtime.probeLink(forward)];
  for (const [link, rule] of [
    [forward, cutRule],
    [forward, healthyLinkRule],
    [backward, cutRule],
    [backward, healthyLinkRule],
    [forward, refuseRule],
    [forward, healthyLinkRule],
  ] as const) {
    await runtime.setLink(link, rule);
    results.push(await runtime.probeLink(forward));
  }
  return results;
}
