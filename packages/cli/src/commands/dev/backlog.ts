// Tracks the nodes that have missed a rollout of `corral dev --watch`, and decides when each is back.
// Does no I/O.
import type { ClusterStatus, NodeStatus } from '@corral/cluster';
import type { BuiltCode, Component } from '@corral/cluster/dev';
import { runsOn } from '@corral/cluster';

/**
 * How long a running node may take to start its units. A limit is needed, because a unit may never finish
 * starting, and a node may not run the component at all.
 */
const bootWaitMs = 30_000;

export class Backlog {
  /** The code that the nodes have missed. */
  readonly builds: readonly BuiltCode[];
  /** The components that each node has missed, by node name. */
  readonly #missed = new Map<string, readonly Component[]>();
  /** When each node was first seen running, by node name. */
  readonly #runningSince = new Map<string, number>();

  constructor(builds: readonly BuiltCode[]) {
    this.builds = builds;
  }

  get isEmpty(): boolean {
    return this.#missed.size === 0;
  }

  add(node: string, component: Component): void {
    this.#missed.set(node, [...(this.#missed.get(node) ?? []), component]);
  }

  /**
   * Removes and returns the nodes that can take the code now. Also removes the nodes that have left the
   * cluster, or do not run the components that they missed.
   */
  takeReturnedNodes(status: ClusterStatus, now: number): readonly string[] {
    if (!hasQuorum(status)) {
      this.#runningSince.clear();
      return [];
    }
    const returnedNodes: string[] = [];
    for (const [name, components] of this.#missed) {
      const node = status.nodes.find((other) => other.name === name && other.removed !== true);
      if (node !== undefined) {
        if (!this.#hasBooted(node, components, now)) continue;
        if (components.some((component) => needsCode(node, component))) returnedNodes.push(name);
      }
      this.#missed.delete(name);
      this.#runningSince.delete(name);
    }
    return returnedNodes;
  }

  /** A node counts as running from the start of its boot, which the restart of a unit could make fail. */
  #hasBooted(node: NodeStatus, components: readonly Component[], now: number): boolean {
    if (node.state !== 'running') {
      this.#runningSince.delete(node.name);
      return false;
    }
    const runningSince = this.#runningSince.get(node.name) ?? now;
    this.#runningSince.set(node.name, runningSince);
    const haveUnitsStarted =
      node.units.some(({ state }) => state !== 'skipped') &&
      !node.units.some(({ reason }) => reason?.startsWith('starting') === true) &&
      components.every((component) => needsCode(node, component));
    return haveUnitsStarted || now - runningSince >= bootWaitMs;
  }
}

/** A rollout needs a quorum to verify the new code. */
export function hasQuorum({ state }: ClusterStatus): boolean {
  return state !== 'no-quorum' && state !== 'stopped';
}

/** The discovery service runs on no node, but is back when the nodes of its stopped cluster are. */
function needsCode(node: NodeStatus, component: Component): boolean {
  return component.renewal.by === 'cluster' || runsOn(component, node);
}
