// The contract tests that every runtime must pass (src/model/runtime/runtime.ts).
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import type { LinkName } from '@corral/trials';
import type { ClusterError } from '../../src/model/errors.js';
import { passRule } from '../../src/model/runtime/runtime.js';
import type { LinkRule, NodeHandle, NodeRuntime } from '../../src/model/runtime/runtime.js';

export type RuntimeUnderTest = AsyncDisposable & {
  readonly runtime: NodeRuntime;
  /** Two central nodes that have not been started. */
  readonly nodes: readonly [NodeHandle, NodeHandle];
  /**
   * The result of probing a node that is down. It is 'silent' where a node behaves like a machine
   * that is powered off.
   */
  readonly down: 'refused' | 'silent';
};

const cut: LinkRule = { ...passRule, cut: true };
const refuse: LinkRule = { ...passRule, refuse: true };
const activeStore = expect.objectContaining({
  name: 'etcd2.service',
  state: 'active',
}) as unknown;

export function describeRuntime(name: string, make: () => Promise<RuntimeUnderTest>): void {
  describe(`the ${name} runtime`, () => {
    // Nodes boot slowly on some runtimes, so all tests share two nodes, and each test first puts
    // them in the state that it needs.
    let world: RuntimeUnderTest;
    beforeAll(async () => {
      world = await make();
      return () => world[Symbol.asyncDispose]();
    });

    async function running(): Promise<readonly [NodeHandle, NodeHandle]> {
      await Promise.all(world.nodes.map((node) => node.start()));
      return world.nodes;
    }

    /** Ensures that the first node is running and the second is not. */
    async function halfRunning(): Promise<readonly [NodeHandle, NodeHandle]> {
      const [one, two] = world.nodes;
      if ((await two.inspect()).state === 'running') await two.kill();
      await one.start();
      return world.nodes;
    }

    it('reports the node state after start, kill, reboot and stop', async () => {
      const [node] = world.nodes;
      const seen = [await node.inspect()];

      for (const act of ['start', 'kill', 'reboot', 'stop', 'start'] as const) {
        await node[act]();
        seen.push(await node.inspect());
      }

      const states = seen.map(({ state }) => state);
      expect(states).toEqual(['stopped', 'running', 'killed', 'running', 'stopped', 'running']);
      // A running node has an active store with a PID, and a node that is down has no PID.
      for (const { state, pid, units } of seen) {
        if (state !== 'running') expect(pid).toBeNull();
        else {
          expect(units).toContainEqual(activeStore);
          expect(pid).toBeGreaterThan(0);
        }
      }
    });

    it('reboots a running node', async () => {
      const [node] = world.nodes;
      await node.start();
      const before = await node.inspect();

      await node.reboot();

      const after = await node.inspect();
      expect(after.state).toBe('running');
      expect(after.units).toContainEqual(activeStore);
      if (before.container === null) expect(after.pid).not.toBe(before.pid);
    });

    it('keeps a node down if it is killed while starting', async () => {
      const [, node] = await halfRunning();

      const starting = node.start().catch((error: unknown) => error);
      await node.kill();
      await starting;

      const { state, pid } = await node.inspect();
      // On some runtimes, a node that had not started running yet is reported as stopped.
      expect(['killed', 'stopped']).toContain(state);
      expect(pid).toBeNull();
    });

    it('rejects pausing a node that is not running', async () => {
      const [, node] = await halfRunning();
      const before = await node.inspect();

      await expect(node.pause()).rejects.toMatchObject({ code: 'E_FAILED' });
      expect((await node.inspect()).state).toBe(before.state);
    });

    it('rejects restarting an unknown unit or a unit on a stopped node', async () => {
      const [node, other] = await halfRunning();
      const before = await other.inspect();

      await expect(node.restartUnit('nosuch.service')).rejects.toMatchObject({ code: 'E_FAILED' });
      await expect(other.restartUnit('etcd2.service')).rejects.toMatchObject({ code: 'E_FAILED' });
      expect((await other.inspect()).state).toBe(before.state);
    });

    it('restarts a unit more often than its start limit allows', async () => {
      const [node] = await halfRunning();
      const pids = new Set([(await node.inspect()).pid]);

      // Six restarts are one more than a unit's default start limit.
      for (let i = 0; i < 6; i += 1) {
        await node.restartUnit('etcd2.service');
        pids.add((await node.inspect()).pid);
      }

      const facts = await node.inspect();
      expect(pids.size).toBe(7);
      expect(pids).not.toContain(null);
      expect(facts.state).toBe('running');
      expect(facts.units).toContainEqual(activeStore);
    });

    it('runs code from the dev directory until it is removed, and reports its failure', async () => {
      const [node] = await halfRunning();
      const dev = join(node.devFolder, 'etcd2.mjs');
      mkdirSync(node.devFolder, { recursive: true });

      writeFileSync(dev, "console.error('broken on purpose'); process.exit(1);\n");
      const failure = await node.restartUnit('etcd2.service').catch((error: unknown) => error);
      const broken = await node.inspect();
      rmSync(dev);
      await node.restartUnit('etcd2.service');
      const mended = await node.inspect();

      expect(failure).toMatchObject({ code: 'E_FAILED' });
      // The last log line must come from the store, not from its supervisor.
      const { log } = (failure as ClusterError).details as { readonly log: readonly string[] };
      expect(log.at(-1)).toContain('broken on purpose');
      expect(broken).toMatchObject({ state: 'running', pid: null });
      expect(mended.pid).toBeGreaterThan(0);
    });

    it('freezes a paused node and resumes the same process on start', async () => {
      const [one, two] = await running();
      const link = { from: one.plan.name, to: two.plan.name };
      const before = await two.inspect();

      await two.pause();
      const paused = await two.inspect();
      const silent = await world.runtime.probeLink(link);
      await two.start();
      const after = await two.inspect();

      expect([paused.state, after.state]).toEqual(['paused', 'running']);
      expect([paused.pid, after.pid]).toEqual([before.pid, before.pid]);
      expect(silent).toBe('silent');
      expect(await world.runtime.probeLink(link)).toBe('passes');
    });

    it('cuts, refuses and heals a link between two nodes', async () => {
      const { runtime } = world;
      const [one, two] = (await running()).map((node) => node.plan.name) as [string, string];
      const there = { from: one, to: two };
      const back = { from: two, to: one };

      expect(await probesOf(runtime, there, back)).toEqual(cutAndHealed);
    });

    it('cuts, refuses and heals the link between clients and a node', async () => {
      const { runtime } = world;
      const [one] = (await running()).map((node) => node.plan.name) as [string, string];
      const there = { from: 'client', to: one };
      const back = { from: one, to: 'client' };

      expect(await probesOf(runtime, there, back)).toEqual(cutAndHealed);
    });

    it('fails to probe a node that is down', async () => {
      const [one, two] = await running();

      await two.kill();

      const link = { from: one.plan.name, to: two.plan.name };
      expect(await world.runtime.probeLink(link)).toBe(world.down);
    });

    it('exposes the discovery URL only while the service is running', async () => {
      const { discovery } = world.runtime;
      const first = discovery.url;

      await discovery.stop();
      const gone = discovery.url;
      await discovery.start();
      await discovery.start();

      expect(first).toMatch(/^http/);
      expect(gone).toBeUndefined();
      expect(discovery.url).toBe(first);
    });
  });
}

/** The results of `probeAfterEachRule`: initially, cut, healed, reverse direction cut, healed, refused, healed. */
const cutAndHealed = ['passes', 'silent', 'passes', 'silent', 'passes', 'refused', 'passes'];

/** Probes `forward` initially, and again after each change to the rule of `forward` or `backward`. */
async function probesOf(
  runtime: NodeRuntime,
  there: LinkName,
  back: LinkName,
): Promise<readonly string[]> {
  const seen: string[] = [await runtime.probeLink(there)];
  for (const [link, rule] of [
    [there, cut],
    [there, passRule],
    [back, cut],
    [back, passRule],
    [there, refuse],
    [there, passRule],
  ] as const) {
    await runtime.setLink(link, rule);
    seen.push(await runtime.probeLink(there));
  }
  return seen;
}
