// Convenience methods for tests, one for each kind of fault. They all call `inject`.
import { linksBetween } from '@corral/trials';
import type { FaultRecord, FaultSpec, LinkName } from '@corral/trials';
import type { ClusterStatus } from '../model/status/status.js';

export type FaultOptions = {
  /** The fault heals automatically after this many milliseconds. */
  readonly forMs?: number;
};

type Slowness = {
  readonly delayMs: number;
  /** The upper bound of a random delay that is added to `delayMs`. */
  readonly jitterMs: number;
  readonly bytesPerSecond: number;
};

export abstract class FaultShorthands {
  abstract inject(spec: FaultSpec, options?: FaultOptions): Promise<FaultRecord | undefined>;
  abstract status(): Promise<ClusterStatus>;
  /** Resolves a node's name, a unique prefix of its name, or its role to the node's name. */
  protected abstract nameOf(target: string): Promise<string>;
  /** Like `nameOf`, but also accepts `client`. */
  abstract linkEnd(target: string): Promise<string>;

  /** Sends SIGKILL to all processes of a node. */
  async kill(node: string, options: FaultOptions = {}): Promise<FaultRecord | undefined> {
    return this.inject({ kind: 'kill', node: await this.nameOf(node) }, options);
  }

  /** Sends SIGSTOP to all processes of a node. */
  async pause(node: string, options: FaultOptions = {}): Promise<FaultRecord | undefined> {
    return this.inject({ kind: 'pause', node: await this.nameOf(node) }, options);
  }

  /**
   * Cuts all links between two nodes or groups of nodes. With `oneWay`, cuts only the direction
   * from `a` to `b`. In this and the other link faults, the name `client` stands for the
   * applications on the host.
   */
  async partition(
    a: string | readonly string[],
    b: string | readonly string[],
    options: FaultOptions & { readonly oneWay?: boolean } = {},
  ): Promise<FaultRecord | undefined> {
    const [left, right] = await Promise.all([this.#ends(a), this.#ends(b)]);
    return this.inject({ kind: 'cut', links: linksBetween(left, right, options) }, options);
  }

  /** Delays or throttles the traffic from `from` to `to`. */
  async slow(
    from: string | readonly string[],
    to: string | readonly string[],
    options: FaultOptions & Partial<Slowness>,
  ): Promise<FaultRecord | undefined> {
    const { delayMs = 0, jitterMs = 0, bytesPerSecond } = options;
    const links = await this.#links(from, to);
    return this.inject({ kind: 'slow', links, delayMs, jitterMs, bytesPerSecond }, options);
  }

  /** Resets the connections between two nodes or groups, and refuses new ones. */
  async refuse(
    from: string | readonly string[],
    to: string | readonly string[],
    options: FaultOptions = {},
  ): Promise<FaultRecord | undefined> {
    return this.inject({ kind: 'refuse', links: await this.#links(from, to) }, options);
  }

  /** Resets the connections between two nodes or groups, once. */
  async resetConnections(
    from: string | readonly string[],
    to: string | readonly string[],
  ): Promise<void> {
    await this.inject({ kind: 'reset', links: await this.#links(from, to) });
  }

  /**
   * Drops the fraction `lossRatio` (0 to 1) of the packets from `from` to `to`. Only container
   * nodes support this fault.
   */
  async drop(
    from: string | readonly string[],
    to: string | readonly string[],
    options: FaultOptions & { readonly lossRatio: number },
  ): Promise<FaultRecord | undefined> {
    const { lossRatio } = options;
    return this.inject({ kind: 'drop', links: await this.#links(from, to), lossRatio }, options);
  }

  /** Keeps the cluster leaderless while all members keep running, so that no write succeeds. */
  loseLeader(options: FaultOptions = {}): Promise<FaultRecord | undefined> {
    return this.inject({ kind: 'no-leader' }, options);
  }

  /** Partitions a node from all other nodes. */
  async isolate(target: string, options: FaultOptions = {}): Promise<FaultRecord | undefined> {
    const node = await this.linkEnd(target);
    const { nodes } = await this.status();
    const others = nodes.map((one) => one.name).filter((name) => name !== node);
    return this.partition([node], others, options);
  }

  async #links(
    from: string | readonly string[],
    to: string | readonly string[],
  ): Promise<readonly LinkName[]> {
    return linksBetween(await this.#ends(from), await this.#ends(to), { oneWay: true });
  }

  #ends(targets: string | readonly string[]): Promise<readonly string[]> {
    return Promise.all([targets].flat().map((target) => this.linkEnd(target)));
  }
}
