// Rolls out a change to the running nodes, one at a time. After each node, it waits until that node
// and the cluster are as healthy as before. If a step makes them less healthy, it is rolled back
// and the rollout stops.
import { ClusterError, errorMessage } from '@corral/kit';
import { lookInside } from '../../model/status/boot-failure.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { nameFlag } from '../../model/status/missing.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import type { NodeChange, Version } from './change.js';
import { chooseAny, chooseNodes } from './choose.js';
import { isJudgeable, lagOf } from './health.js';
import { settle } from './settle.js';
import { healthyMs, lookMs } from './world.js';
import type { RollWorld } from './world.js';

export type RolledNode = {
  readonly node: string;
  readonly was: Version;
  readonly now: Version;
  /** The time from changing the node until it was healthy. 0 if it already had the new version. */
  readonly ms: number;
};

export type Rolled = {
  /** The results for each node, in rollout order. */
  readonly nodes: readonly RolledNode[];
  readonly skipped: readonly { readonly node: string; readonly why: string }[];
  readonly ms: number;
};

export type RollScope = {
  /** The nodes to change. Undefined means all nodes that the change applies to. */
  readonly names: readonly string[] | undefined;
  /** Changes nodes whatever their state, even if the result cannot be verified. */
  readonly inAnyState?: boolean;
};

/** Throws ClusterError E_FAILED or E_NO_QUORUM before any node is changed, and `change.errorCode` afterwards. */
export async function rollNodes(
  change: NodeChange,
  { names, inAnyState = false }: RollScope,
  world: RollWorld,
): Promise<Rolled> {
  const { clock, emit, signal } = world;
  const begun = clock.now();
  const before = await lookBefore(world);
  const { nodes, skipped } = inAnyState
    ? chooseAny(before, names)
    : chooseNodes(before, change, names);
  for (const { node, why } of skipped) emit({ kind: 'warning', text: `${node} ${why}: skipped` });
  const changed = nodes.filter(({ name }) => !change.has(world.handle(name)));
  const gap = change.unit === storeUnit ? gapOf(before, changed) : undefined;
  if (gap !== undefined) emit({ kind: 'warning', text: gap });
  const roll = new Roll(change, world, before);
  for (const node of nodes) {
    if (signal.aborted) break;
    if (!changed.includes(node)) roll.pass(node);
    else if (!(await roll.step(node))) break;
  }
  return { nodes: roll.done, skipped, ms: Math.round(clock.now() - begun) };
}

/**
 * Reads the status that later health checks are compared with. It waits for slow members, because a
 * baseline without them would be too easy to meet.
 */
async function lookBefore({ status, look, clock }: RollWorld): Promise<ClusterStatus> {
  const begun = clock.now();
  let now = await status();
  while (now.nodes.some((node) => node.slowToAnswer) && clock.now() - begun < healthyMs) {
    await clock.sleep(lookMs);
    now = await look();
  }
  return now;
}

/**
 * Returns a warning that writes block while these nodes restart, or undefined if the cluster can
 * spare a member or no member restarts.
 */
export function gapOf(before: ClusterStatus, nodes: readonly NodeStatus[]): string | undefined {
  const central = before.nodes.filter((node) => node.role === 'central').length;
  if (before.tolerates > 0 || !nodes.some((node) => node.role === 'central')) return undefined;
  return central === 1
    ? 'only 1 central node: writes block while it restarts'
    : `${central < 3 ? central : 'only just enough'} central nodes: writes block while one of them restarts`;
}

class Roll {
  readonly done: RolledNode[] = [];
  readonly #change: NodeChange;
  readonly #world: RollWorld;
  readonly #before: ClusterStatus;
  /** The previous version of each node that was changed. */
  readonly #had = new Map<string, Version>();

  constructor(change: NodeChange, world: RollWorld, before: ClusterStatus) {
    this.#change = change;
    this.#world = world;
    this.#before = before;
  }

  pass({ name }: NodeStatus): void {
    const { version } = this.#change;
    this.done.push({ node: name, was: version, now: version, ms: 0 });
  }

  /** Changes one node. Returns false if the rollout was aborted before the node was changed. */
  async step({ name, state, units }: NodeStatus): Promise<boolean> {
    const change = this.#change;
    const { clock, emit, handle } = this.#world;
    const node = handle(name);
    const was = change.versionOf(node);
    emit({ kind: 'step', name, state: 'started' });
    if (change.begin !== undefined && !(await change.begin(node))) return false;
    const begun = clock.now();
    this.#had.set(name, was);
    let how: string;
    try {
      how = (await change.apply(node, state)) ?? (await this.#settled(node, units));
    } catch (error) {
      throw await this.#takeBack(node, error);
    }
    await change.end?.(node, true);
    const ms = Math.round(clock.now() - begun);
    this.done.push({ node: name, was, now: change.version, ms });
    const installed = `installed ${change.noun}`;
    const now = change.version ?? installed;
    const text = `${was === change.version ? `${now}, restarted` : `${was ?? installed} → ${now}`} · ${how}`;
    emit({ kind: 'step', name, state: 'done', ms, text });
    return true;
  }

  /** Waits until a restarted node is healthy, and returns a short description of its state. */
  async #settled(node: NodeHandle, units: NodeStatus['units']): Promise<string> {
    // Without a quorum, there is no healthy state to wait for.
    if (!isJudgeable(this.#before)) return 'restarted';
    const settled = await this.#settle(node, this.#change.keepsUnits === true ? units : []);
    if (this.#change.unit !== storeUnit) return 'running';
    const raft = settled?.nodes.find((one) => one.name === node.plan.name)?.raft ?? undefined;
    if (raft === undefined) return 'serving';
    return `${raft.role}, term ${raft.term}, applied ${raft.applied}`;
  }

  async #settle(
    node: NodeHandle,
    units: NodeStatus['units'] = [],
  ): Promise<ClusterStatus | undefined> {
    const { unit, steadyMs } = this.#change;
    if (unit === undefined) return undefined;
    return settle(node, { before: this.#before, unit, units, steadyMs }, this.#world);
  }

  /**
   * Rolls back the failed node, and any other node of this rollout that has become unhealthy since.
   * Returns the error to throw.
   */
  async #takeBack(node: NodeHandle, cause: unknown): Promise<ClusterError> {
    const { title, noun, worse, unit } = this.#change;
    const { name } = node.plan;
    const log = await node.lastLogLines(10, unit);
    const now = await this.#world.status();
    const isDown = (other: string): boolean =>
      lagOf(now, other, 0) !== undefined &&
      now.nodes.find((one) => one.name === other)?.slowToAnswer !== true;
    const down = [...this.#had.keys()].filter((other) => other === name || isDown(other));
    const told = await this.#restore(down);
    const kept = this.done.filter((one) => one.was !== one.now && !down.includes(one.node));
    const has =
      kept.length === 0 ? '' : `; ${kept.map((one) => one.node).join(' ')} kept the new ${noun}`;
    return new ClusterError(
      worse,
      `${title} failed the health check on ${name}: ${errorMessage(cause)}. ${told}${has}`,
      {
        cause,
        details: { node: name, log },
        remedies: [lookInside(node), `corral status -o wide${nameFlag(node.cluster)}`],
      },
    );
  }

  /**
   * Undoes the change on all nodes before waiting for any of them, because none may become healthy
   * while another is broken.
   */
  async #restore(names: readonly string[]): Promise<string> {
    const change = this.#change;
    const problems = new Map<string, string>();
    const each = async (act: (node: NodeHandle) => Promise<unknown>): Promise<void> => {
      for (const name of names) {
        if (problems.has(name)) continue;
        await act(this.#world.handle(name)).catch((error: unknown) => {
          problems.set(name, errorMessage(error));
        });
      }
    };
    await each((node) => change.undo(node));
    // Refresh the cached node states, since some nodes may have been down.
    await this.#world.status();
    await each((node) => this.#settle(node));
    for (const name of names) {
      const isWell = !problems.has(name);
      await change.end?.(this.#world.handle(name), isWell).catch((error: unknown) => {
        problems.set(name, errorMessage(error));
      });
    }
    const told = names.map((name) => {
      const why = problems.get(name);
      const what = `${name} was rolled back to ${this.#had.get(name) ?? `the installed ${change.noun}`}`;
      return why === undefined ? what : `${what}, but is not healthy: ${why}`;
    });
    return told.join(', ');
  }
}
