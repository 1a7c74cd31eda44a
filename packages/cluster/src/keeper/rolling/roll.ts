// Changes running nodes, one at a time: each gets what is new, and is waited for until it is as good as
// before and the cluster, too. A step that makes it worse is taken back, and is the last.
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
  /** From the first touch to a healthy node; 0 where it had this already. */
  readonly ms: number;
};

export type Rolled = {
  /** In the order in which they were changed. */
  readonly nodes: readonly RolledNode[];
  readonly skipped: readonly { readonly node: string; readonly why: string }[];
  readonly ms: number;
};

export type RollScope = {
  /** Undefined: all that can have it. */
  readonly names: readonly string[] | undefined;
  /** Nodes are changed however they are, also where nothing can tell how that went. */
  readonly inAnyState?: boolean;
};

/** Throws ClusterError E_FAILED or E_NO_QUORUM before, `change.worse` after a node was touched. */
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

/** Slow members are asked again: without them less would be expected of the cluster afterwards. */
async function lookBefore({ status, look, clock }: RollWorld): Promise<ClusterStatus> {
  const begun = clock.now();
  let now = await status();
  while (now.nodes.some((node) => node.slowToAnswer) && clock.now() - begun < healthyMs) {
    await clock.sleep(lookMs);
    now = await look();
  }
  return now;
}

/** That writes wait while the stores of these nodes restart; undefined where a member can be missed. */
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
  /** The versions before, of nodes that were touched. */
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

  /** False when it was called off before the node was touched. */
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

  /** Waits for a node that was restarted; gives how it is then, in a few words. */
  async #settled(node: NodeHandle, units: NodeStatus['units']): Promise<string> {
    // Without a quorum nothing can be waited for.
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

  /** Gives back what it had to the node, and to others of this roll that went down meanwhile. */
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

  /** All of them first, since none is well while another is not. */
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
    // Some may have been down.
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
