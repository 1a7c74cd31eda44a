// Convenience methods for tests, one for each kind of fault. They all call `inject`. A fault can hit
// several nodes together, given as a list or as `all`.
import { linksBetween, toNodeNames } from '@corral/check';
import type { DirectedLink, FaultRecord, FaultSpec, NodeRef, NodeRefs } from '@corral/check';
import type { DamageMode, FaultReach, LinkFault, OneShotResult } from '@corral/check/faults';
import { listWarnings } from '@corral/check/faults';
import { escapeControls } from '@corral/kit';
import type { ClusterStatus } from '../model/status/status.js';
import type { InspectOptions } from '../model/runtime/runtime.js';

export type FaultOptions = {
  /** The fault heals automatically after this time. */
  readonly forMs?: number | undefined;
  /**
   * Receives a report of what the fault affected and what it could not affect. Without this callback, each
   * part that the fault missed is printed on stderr once.
   */
  readonly onReach?: ((reach: FaultReach) => void) | undefined;
  /** Injects a fault that would otherwise be rejected because it misses what it is aimed at. */
  readonly allowMisses?: boolean | undefined;
};

type LinkFaultOptions = FaultOptions & {
  /** If the fault is on a link of `client`, also applies it to the ports that the node publishes with `publish`. */
  readonly published?: boolean | undefined;
};

type PartitionOptions = LinkFaultOptions & { readonly oneWay?: boolean };

type UnitFaultOptions = FaultOptions & {
  /** Hits only this unit and its containers, and leaves the node running. */
  readonly unit?: string | undefined;
};

type CorruptOptions = FaultOptions & {
  /**
   * The files that may be damaged, as an absolute glob inside the node. The default is all files on the
   * node's disks.
   */
  readonly files?: string | undefined;
  /** How the file is damaged. The default is `flip`. */
  readonly mode?: DamageMode | undefined;
  /** The seed from which the damaged file and the offset in it are chosen. The default is random. */
  readonly seed?: number | undefined;
};

type SlowLinkOptions = {
  readonly delayMs: number;
  /** The upper bound of a random delay that is added to `delayMs`. */
  readonly jitterMs: number;
  readonly bytesPerSecond: number;
};

export abstract class FaultShorthands {
  readonly #printedWarnings = new Set<string>();

  abstract inject(spec: FaultSpec, options?: FaultOptions): Promise<FaultRecord | undefined>;
  abstract status(options?: Partial<InspectOptions>): Promise<ClusterStatus>;
  /**
   * Resolves one end of a link to a node name, or to `client`. `target` is a node's name, a unique prefix of
   * its name, its role, or `client`.
   */
  abstract linkEnd(target: NodeRef): Promise<string>;

  /** Sends SIGKILL to all processes of a node. A kill of one `unit` needs no healing: its restart policy applies. */
  async kill(
    node: NodeRefs,
    { unit, ...options }: UnitFaultOptions = {},
  ): Promise<FaultRecord | undefined> {
    return this.#injectWith(
      { kind: 'kill', node: joinTargets(node), ...(unit !== undefined && { unit }) },
      options,
    );
  }

  /** Sends SIGSTOP to all processes of a node, or of one `unit`. */
  async pause(
    node: NodeRefs,
    { unit, ...options }: UnitFaultOptions = {},
  ): Promise<FaultRecord | undefined> {
    return this.#injectWith(
      { kind: 'pause', node: joinTargets(node), ...(unit !== undefined && { unit }) },
      options,
    );
  }

  /** Kills a node, and drops or tears its unsynced writes, as chosen by `seed`. */
  async powerLoss(
    node: NodeRefs,
    options: FaultOptions & { readonly seed?: number } = {},
  ): Promise<FaultRecord | undefined> {
    return this.#injectWith(
      { kind: 'power-loss', node: joinTargets(node), seed: options.seed },
      options,
    );
  }

  /** Kills a node, and flips a bit in a file on its disks or truncates the file. The result's `damage` says where. */
  async corrupt(node: NodeRefs, options: CorruptOptions = {}): Promise<FaultRecord | undefined> {
    const { files, mode, seed } = options;
    return this.#injectWith(
      { kind: 'corrupt', node: joinTargets(node), files, mode, seed },
      options,
    );
  }

  /** Kills the node of a Compose container. Healing starts it with a new IP address, which it keeps. */
  async changeIp(node: NodeRefs, options: FaultOptions = {}): Promise<FaultRecord | undefined> {
    return this.#injectWith({ kind: 'ip-change', node: joinTargets(node) }, options);
  }

  /** Makes each sync on a node take `delayMs`, which is approximate on a real disk. */
  async slowDisk(
    node: NodeRefs,
    options: FaultOptions & { readonly delayMs: number },
  ): Promise<FaultRecord | undefined> {
    return this.#injectWith(
      { kind: 'disk', node: joinTargets(node), delayMs: options.delayMs },
      options,
    );
  }

  /** Fails a node's writes with ENOSPC. */
  async fillDisk(node: NodeRefs, options: FaultOptions = {}): Promise<FaultRecord | undefined> {
    return this.#injectWith({ kind: 'disk', node: joinTargets(node), full: true }, options);
  }

  /** Fails a node's writes with EIO. */
  async failDisk(node: NodeRefs, options: FaultOptions = {}): Promise<FaultRecord | undefined> {
    return this.#injectWith({ kind: 'disk', node: joinTargets(node), error: true }, options);
  }

  /** Adds `offsetMs`, which may be negative, to the wall clock of Corral's programs on a node. */
  async shiftClock(
    node: NodeRefs,
    options: FaultOptions & { readonly offsetMs: number },
  ): Promise<FaultRecord | undefined> {
    return this.#injectWith(
      { kind: 'clock', node: joinTargets(node), offsetMs: options.offsetMs },
      options,
    );
  }

  /**
   * Cuts all links between two nodes or groups of nodes. With `oneWay`, cuts only the direction
   * from `a` to `b`. In this and the other link faults, the name `client` stands for the
   * applications on the host.
   */
  async partition(
    a: NodeRefs,
    b: NodeRefs,
    options: PartitionOptions = {},
  ): Promise<FaultRecord | undefined> {
    const [sideA, sideB] = await Promise.all([this.#resolveLinkEnds(a), this.#resolveLinkEnds(b)]);
    return this.#injectOnLinks(
      { kind: 'cut', links: linksBetween(sideA, sideB, options) },
      options,
    );
  }

  /** Delays or throttles the traffic from `from` to `to`. */
  async slow(
    from: NodeRefs,
    to: NodeRefs,
    options: LinkFaultOptions & Partial<SlowLinkOptions>,
  ): Promise<FaultRecord | undefined> {
    const { delayMs = 0, jitterMs = 0, bytesPerSecond } = options;
    const links = await this.#resolveLinks(from, to);
    return this.#injectOnLinks({ kind: 'slow', links, delayMs, jitterMs, bytesPerSecond }, options);
  }

  /** Resets the connections from `from` to `to`, and refuses new ones. */
  async refuse(
    from: NodeRefs,
    to: NodeRefs,
    options: LinkFaultOptions = {},
  ): Promise<FaultRecord | undefined> {
    return this.#injectOnLinks(
      { kind: 'refuse', links: await this.#resolveLinks(from, to) },
      options,
    );
  }

  /** Resets the current connections from `from` to `to`. New connections are not affected. */
  async resetConnections(
    from: NodeRefs,
    to: NodeRefs,
    options: Omit<LinkFaultOptions, 'forMs'> = {},
  ): Promise<Pick<OneShotResult, 'reach'>> {
    const result: { reach?: FaultReach } = {};
    const onReach = (reach: FaultReach): void => {
      result.reach = reach;
      this.reportReach(reach, options);
    };
    const { published, allowMisses } = options;
    const links = await this.#resolveLinks(from, to);
    await this.#injectOnLinks({ kind: 'reset', links }, { published, allowMisses, onReach });
    return result;
  }

  /**
   * Drops the fraction `lossRatio` (0 to 1) of the packets from `from` to `to`. Only container
   * nodes support this fault.
   */
  async drop(
    from: NodeRefs,
    to: NodeRefs,
    options: LinkFaultOptions & { readonly lossRatio: number },
  ): Promise<FaultRecord | undefined> {
    const { lossRatio } = options;
    return this.#injectOnLinks(
      { kind: 'drop', links: await this.#resolveLinks(from, to), lossRatio },
      options,
    );
  }

  /** Keeps the cluster leaderless while all members keep running, so that no write succeeds. */
  loseLeader(options: FaultOptions = {}): Promise<FaultRecord | undefined> {
    return this.#injectWith({ kind: 'no-leader' }, options);
  }

  /** Partitions a node from all other nodes. */
  async isolate(target: NodeRef, options: PartitionOptions = {}): Promise<FaultRecord | undefined> {
    const node = await this.linkEnd(target);
    const { nodes } = await this.status({ units: false });
    const peers = nodes.map((peer) => peer.name).filter((name) => name !== node);
    return this.#injectOnLinks(
      { kind: 'cut', links: linksBetween([node], peers, options) },
      options,
    );
  }

  protected reportReach(reach: FaultReach, { onReach }: FaultOptions): void {
    if (onReach === undefined) for (const text of listWarnings(reach)) this.#warnOnce(text);
    else onReach(reach);
  }

  #warnOnce(text: string): void {
    if (this.#printedWarnings.has(text)) return;
    this.#printedWarnings.add(text);
    process.stderr.write(`corral: warning: ${escapeControls(text)}\n`);
  }

  /**
   * Calls `inject` with only the options that it knows. It would reject the shorthand's other
   * options.
   */
  #injectWith(
    spec: FaultSpec,
    { forMs, onReach, allowMisses }: FaultOptions,
  ): Promise<FaultRecord | undefined> {
    return this.inject(spec, { forMs, onReach, allowMisses });
  }

  #injectOnLinks(spec: LinkFault, options: LinkFaultOptions): Promise<FaultRecord | undefined> {
    const { published } = options;
    return this.#injectWith(published === undefined ? spec : { ...spec, published }, options);
  }

  async #resolveLinks(from: NodeRefs, to: NodeRefs): Promise<readonly DirectedLink[]> {
    return linksBetween(await this.#resolveLinkEnds(from), await this.#resolveLinkEnds(to), {
      oneWay: true,
    });
  }

  #resolveLinkEnds(targets: NodeRefs): Promise<readonly string[]> {
    return Promise.all(toNodeNames(targets).map((target) => this.linkEnd(target)));
  }
}

function joinTargets(targets: NodeRefs): string {
  return toNodeNames(targets).join(',');
}
