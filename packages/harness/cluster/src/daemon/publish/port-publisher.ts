// Serves the ports of `--publish`. Docker's own published ports cannot do that, because they are
// fixed when a container is created. A port has a listener only while its node is up, so that the
// kernel refuses connections while it is down.
import { connect } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { ClusterError, SerialQueue, errorMessage } from '@corral/kit';
import type { Clock, Logger, Prng, Timer } from '@corral/kit';
import type { DirectedLink } from '@corral/check';
import type { ClusterPlan, PublishedPort } from '../../model/plan/cluster-plan.js';
import { toEntryPort } from '../../model/plan/control-ports.js';
import { publishedEndpoint } from '../../model/runtime/runtime.js';
import type {
  LinkRule,
  NodeHandle,
  NodeRuntime,
  PublishedRelays,
} from '../../model/runtime/runtime.js';
import { requirePublishedPorts } from '../../nodes/host/local-port.js';
import { DescriptorReserve } from '../../nodes/relay/descriptor-reserve.js';
import { toListenerMode } from '../../nodes/relay/port-listener.js';
import { assignHostPorts } from './assign-ports.js';
import { PortForwarder, healthyPortRules } from './port-forwarder.js';
import type { PortRules } from './port-forwarder.js';

type PortPublisherOptions = {
  readonly runtime: Pick<NodeRuntime, 'openTunnel'>;
  readonly getPlan: () => ClusterPlan;
  readonly setPlan: (plan: ClusterPlan) => Promise<void>;
  readonly readReservedPorts: () => ReadonlySet<number>;
  readonly findHandle: (node: string) => NodeHandle | undefined;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
};

/** Polling notices a node that reboots by itself, and a port that another program has released. */
const pollIntervalMs = 250;
/**
 * How long to wait before retrying a port that was taken. Each failure looks up the program that holds the
 * port, which is slow.
 */
const bindRetryMs = 2_000;

type Entry = {
  readonly published: PublishedPort;
  forwarder?: PortForwarder | undefined;
  failure?: { readonly message: string; readonly retryAt: number } | undefined;
};

export class PortPublisher implements PublishedRelays {
  readonly #options: PortPublisherOptions;
  readonly #entries = new Map<string, Entry>();
  /**
   * The link rules for each node's published ports, by node name. They also apply to ports that are published
   * later.
   */
  readonly #rules = new Map<string, PortRules>();
  readonly #heldNodes = new Set<string>();
  #reserve: DescriptorReserve | undefined;
  /** Tasks run one at a time, because two attempts to bind a port would make each other fail. */
  readonly #tasks = new SerialQueue();
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: PortPublisherOptions) {
    this.#options = options;
  }

  /** Assigns, saves and serves the ports. Throws ClusterError E_PORT_TAKEN if a new one is in use. */
  async publish(rules: Pick<ClusterPlan, 'publish' | 'loadImage'> = {}): Promise<void> {
    const { getPlan, setPlan, readReservedPorts } = this.#options;
    const canKeep = (hostPort: number): Promise<boolean> =>
      this.#requireAvailable([hostPort]).then(
        () => true,
        () => false,
      );
    const ports = await assignHostPorts({ ...getPlan(), ...rules }, canKeep, readReservedPorts);
    const isNew = (hostPort: number): boolean =>
      this.#ports.every((earlier) => earlier.hostPort !== hostPort);
    await this.#requireAvailable(ports.map(({ hostPort }) => hostPort).filter(isNew));
    const { publishedPorts: _earlierPorts, ...rest } = getPlan();
    const plan = { ...rest, ...rules, ...(ports.length > 0 && { publishedPorts: ports }) };
    if (!isDeepStrictEqual(plan, getPlan())) await setPlan(plan);
    await this.refresh();
  }

  get #ports(): readonly PublishedPort[] {
    return this.#options.getPlan().publishedPorts ?? [];
  }

  /** Throws ClusterError E_PORT_TAKEN if another program holds one of the ports. */
  #requireAvailable(hostPorts: readonly number[]): Promise<void> {
    const isOpen = (hostPort: number): boolean =>
      [...this.#entries.values()].some(
        ({ published, forwarder }) =>
          published.hostPort === hostPort && forwarder?.isBound === true,
      );
    return this.#tasks.run(() => requirePublishedPorts(hostPorts.filter((port) => !isOpen(port))));
  }

  /** Opens and closes listeners to match the ports and the nodes' states. Never rejects. */
  refresh(): Promise<void> {
    return this.#tasks.run(async () => {
      this.#timer?.cancel();
      const ports = this.#isClosed ? [] : this.#ports;
      const portsByKey = new Map(ports.map((published) => [toKey(published), published]));
      for (const [key, { forwarder }] of this.#entries) {
        if (portsByKey.has(key)) continue;
        await forwarder?.close();
        this.#entries.delete(key);
      }
      for (const [key, published] of portsByKey)
        if (!this.#entries.has(key)) this.#entries.set(key, { published });
      await Promise.all([...this.#entries.values()].map((entry) => this.#update(entry)));
      if (ports.length > 0)
        this.#timer = this.#options.clock.setTimer(pollIntervalMs, () => void this.refresh());
    });
  }

  /** Throws ClusterError E_FAILED if `rule` is a cut, and a port cannot be bound to make connections hang. */
  setRule(link: DirectedLink, rule: LinkRule): Promise<void> {
    const node = nodeOnLink(link);
    const change = link.to === node ? { toNode: rule } : { toClient: rule };
    this.#rules.set(node, { ...(this.#rules.get(node) ?? healthyPortRules), ...change });
    return this.#tasks.run(async () => {
      const entries = this.#listEntries(node);
      await Promise.all(entries.map((entry) => this.#update(entry, true)));
      const failure = entries.find((entry) => entry.failure !== undefined)?.failure;
      if (rule.cut && failure !== undefined)
        throw new ClusterError('E_FAILED', `cannot cut the ports of ${node}: ${failure.message}`);
    });
  }

  reset(link: DirectedLink): void {
    for (const { forwarder } of this.#listEntries(nodeOnLink(link))) forwarder?.reset();
  }

  holdCloses(node: string, isHeld: boolean): void {
    if (isHeld) this.#heldNodes.add(node);
    else if (this.#heldNodes.delete(node)) this.reset({ from: publishedEndpoint, to: node });
  }

  /** Returns why a port is not served although its node is up. */
  findProblem(published: PublishedPort): string | undefined {
    return this.#entries.get(toKey(published))?.failure?.message;
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.refresh();
  }

  #listEntries(node: string): readonly Entry[] {
    return [...this.#entries.values()].filter(({ published }) => published.node === node);
  }

  async #update(entry: Entry, hasNewRules = false): Promise<void> {
    const { findHandle, clock } = this.#options;
    const { node } = entry.published;
    const handle = findHandle(node);
    // A node counts as down while its Docker daemon is unreachable.
    const info = await handle?.inspect({ units: false }).catch(() => undefined);
    const isUp = info?.state === 'running' || info?.state === 'paused';
    const rules = this.#rules.get(node) ?? healthyPortRules;
    const needsPort = toListenerMode(isUp, rules.toNode, rules.toClient) !== 'closed';
    if (needsPort && !hasNewRules && clock.now() < (entry.failure?.retryAt ?? 0)) return;
    try {
      if (handle !== undefined) entry.forwarder ??= this.#createForwarder(handle, entry.published);
      await entry.forwarder?.setState(isUp, rules);
      entry.failure = undefined;
    } catch (error) {
      entry.failure = { message: errorMessage(error), retryAt: clock.now() + bindRetryMs };
    }
  }

  #createForwarder(handle: NodeHandle, { port, hostPort }: PublishedPort): PortForwarder {
    const { runtime, findHandle, clock, prng } = this.#options;
    this.#reserve ??= new DescriptorReserve(this.#options);
    return new PortForwarder({
      hostPort,
      connect: () => {
        // Look the node up for each connection, because its address may have changed.
        const { plan } = findHandle(handle.plan.name) ?? handle;
        const address = { host: plan.address, port: toEntryPort(plan, port) };
        return (
          runtime.openTunnel?.(plan, port) ??
          connect({ ...address, allowHalfOpen: true, noDelay: true })
        );
      },
      admit: this.#reserve.admit,
      holdsCloses: () => this.#heldNodes.has(handle.plan.name),
      clock,
      prng: prng.fork(`published port ${hostPort}`),
    });
  }
}

function nodeOnLink({ from, to }: DirectedLink): string {
  return from === publishedEndpoint ? to : from;
}

function toKey({ node, port, hostPort }: PublishedPort): string {
  return `${node}=${hostPort}:${port}`;
}
