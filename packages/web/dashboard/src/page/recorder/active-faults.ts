// Tracks which faults are active after each recorded step, and predicts what they do to the quorum.
// A generated test waits only for what follows from its own faults. The states that the page saw
// during the recording depend on the timing and on who won the elections. Does no I/O.
import {
  blockedLinks,
  clientEndpoint,
  getAffectedNodes,
  linksAmong,
  takesDown,
} from '@corral/check/faults';
import type { Fault } from '@corral/check/faults';
import type { Step } from '../actions/steps.js';
import { toFault } from '../actions/user-action.js';

export type ActiveFault = {
  /** The step that injected the fault. */
  readonly step: Step;
  readonly spec: Fault;
  /** Unix time in milliseconds, or Infinity if the fault lasts until it is healed. */
  readonly expiresAt: number;
};

export class ActiveFaults {
  #faults: readonly ActiveFault[] = [];
  readonly stoppedNodes = new Set<string>();

  get list(): readonly ActiveFault[] {
    return this.#faults;
  }

  find(id: number): ActiveFault | undefined {
    return this.#faults.findLast(({ step }) => step.fault === id);
  }

  /** Removes and returns the faults that have expired by `time`. */
  expire(time: number): readonly ActiveFault[] {
    const expired = this.#faults.filter(({ expiresAt }) => expiresAt <= time);
    this.#remove((fault) => expired.includes(fault));
    return expired;
  }

  apply(step: Step): void {
    const { order: action } = step;
    if (action.kind === 'write') return;
    if (action.kind === 'act') {
      this.#release(action.node);
      if (action.action === 'stop') this.stoppedNodes.add(action.node);
      else this.stoppedNodes.delete(action.node);
    } else if (action.kind === 'heal') {
      const { id, node } = action.target;
      if (node !== undefined) this.#faults = this.#faults.flatMap((fault) => healNode(fault, node));
      else this.#remove((fault) => id === undefined || fault.step.fault === id);
    } else if (step.fault !== null) {
      const spec = toFault(action);
      for (const node of getAffectedNodes(spec)) if (takesDown(spec, node)) this.#release(node);
      const expiresAt = step.at + (action.forMs ?? Infinity);
      this.#faults = [...this.#faults, { step, spec, expiresAt }];
    }
  }

  predictQuorum(members: readonly string[]): 'kept' | 'lost' | 'unknown' {
    if (!this.#faults.every(isPredictable)) return 'unknown';
    const groups = this.#listMajorities(members);
    if (groups.length === 0) return 'lost';
    const isFullyConnected = (group: readonly string[]): boolean =>
      linksAmong(group).every(({ from, to }) => this.#areConnected(from, to));
    return groups.some(isFullyConnected) ? 'kept' : 'unknown';
  }

  /** Whether every member that could be the leader can transfer the leadership to `node`. */
  canMoveLeaderTo(node: string, members: readonly string[]): boolean {
    return (
      this.predictQuorum(members) === 'kept' &&
      this.#listMajorities(members).every((group) => group.includes(node)) &&
      isMajority(this.#listPeers(node, members), members)
    );
  }

  /** For each member that is connected to a majority, lists the members of that majority. */
  #listMajorities(members: readonly string[]): readonly (readonly string[])[] {
    return members
      .map((member) => this.#listPeers(member, members))
      .filter((peers) => isMajority(peers, members));
  }

  /** The result includes `node` itself, unless it is down. */
  #listPeers(node: string, members: readonly string[]): readonly string[] {
    return members.filter((member) => this.#areConnected(node, member));
  }

  #areConnected(a: string, b: string): boolean {
    if (this.stoppedNodes.has(a) || this.stoppedNodes.has(b)) return false;
    return !this.#faults.some(
      ({ spec }) =>
        takesDown(spec, a) ||
        takesDown(spec, b) ||
        (spec.kind === 'no-leader' && a !== b) ||
        blocks(spec, a, b),
    );
  }

  /** Like the daemon, drops the faults that keep `node` down when an action or a fault replaces them. */
  #release(node: string): void {
    this.#remove(({ spec }) => takesDown(spec, node));
  }

  #remove(matches: (fault: ActiveFault) => boolean): void {
    this.#faults = this.#faults.filter((fault) => !matches(fault));
  }
}

/** Returns what is left of `fault`. The page injects a node fault into only one node. */
function healNode(fault: ActiveFault, node: string): readonly ActiveFault[] {
  const { spec } = fault;
  if (spec.kind === 'no-leader') return [];
  if (!('links' in spec)) return getAffectedNodes(spec).includes(node) ? [] : [fault];
  const links = spec.links.filter(({ from, to }) => from !== node && to !== node);
  return links.length === 0 ? [] : [{ ...fault, spec: { ...spec, links } }];
}

/**
 * Whether a fault fully separates nodes until it is healed. Any other fault, such as a delay, a one-way cut
 * or a fault that expires, may or may not stop the writes.
 */
function isPredictable({ spec, expiresAt }: ActiveFault): boolean {
  if (expiresAt !== Infinity) return false;
  if ('node' in spec) return takesDown(spec, spec.node);
  if (!('links' in spec)) return true;
  return spec.links.every(({ from, to }) => from !== clientEndpoint && blocks(spec, to, from));
}

function blocks(spec: Fault, from: string, to: string): boolean {
  return blockedLinks(spec).some((link) => link.from === from && link.to === to);
}

function isMajority(group: readonly string[], members: readonly string[]): boolean {
  return group.length > members.length / 2;
}
