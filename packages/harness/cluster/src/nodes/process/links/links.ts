// Manages the links between the nodes of a process cluster. Keeps one relay per source node, target
// node and service, and the link rules for each direction.
import { createDialMap } from '@corral/kit';
import type { Clock, Prng } from '@corral/kit';
import type { DirectedLink } from '@corral/check';
import { linkAddress } from '../../../model/plan/addresses.js';
import type { ClusterPlan, NodePlan } from '../../../model/plan/cluster-plan.js';
import { listPorts } from '../../../model/store-settings/store-urls.js';
import { healthyLinkRule } from '../../../model/runtime/runtime.js';
import type { LinkProbe, LinkRule } from '../../../model/runtime/runtime.js';
import type { AdmitConnection } from '../../relay/connect-target.js';
import { fleetReportsPort } from '../environment/node-environment.js';
import { LinkRelay } from './relay.js';
import { bareRelayPort } from '../../../model/plan/bare-ports.js';
import { isCentral } from '../../../model/status/status.js';
import { currentUrls } from '../../../model/store-settings/observed-store.js';
import { findReplacedComponent } from '../../../model/plan/replacements.js';
import { serveMemberList } from './member-list.js';

/**
 * A service on a node that other nodes connect to. Each service has its own relays, because one can be up
 * while the other is down.
 */
export type LinkedService = 'store' | 'fleet';
const linkedServices = ['store', 'fleet'] as const satisfies readonly LinkedService[];

export class ProcessLinks {
  readonly #clock: Clock;
  readonly #prng: Prng;
  readonly #admit: AdmitConnection | undefined;
  readonly #relays = new Map<string, LinkRelay>();
  readonly #rules = new Map<string, LinkRule>();
  /** The `endpointKey` of each service that is currently up on a node. */
  readonly #upEndpoints = new Set<string>();
  readonly #heldNodes = new Set<string>();
  #plan: ClusterPlan;

  constructor(options: {
    readonly plan: ClusterPlan;
    readonly clock: Clock;
    readonly prng: Prng;
    readonly admit?: AdmitConnection;
  }) {
    this.#plan = options.plan;
    this.#clock = options.clock;
    this.#prng = options.prng;
    this.#admit = options.admit;
    this.#syncRelays();
  }

  async setPlan(plan: ClusterPlan): Promise<void> {
    this.#plan = plan;
    await Promise.all(this.#syncRelays().map((link) => this.#applyRules(link)));
    await Promise.all([...this.#upEndpoints].map((endpoint) => this.#openRelaysTo(endpoint)));
  }

  /** Marks a node's service as up or down. The relays to a service refuse connections while it is down. */
  async setServing(node: string, service: LinkedService, isUp: boolean): Promise<void> {
    const endpoint = endpointKey(node, service);
    if (isUp) {
      this.#upEndpoints.add(endpoint);
      await this.#openRelaysTo(endpoint);
      return;
    }
    this.#upEndpoints.delete(endpoint);
    for (const relay of this.#relaysTo(endpoint)) relay.markDown();
  }

  /** Sets the rule for the bytes that flow from `from` to `to`, whichever side opened the connection. */
  async setRule(link: DirectedLink, rule: LinkRule): Promise<void> {
    if (rule === healthyLinkRule) this.#rules.delete(linkKey(link));
    else this.#rules.set(linkKey(link), rule);
    await this.#applyRules(link);
    await this.#applyRules({ from: link.to, to: link.from });
  }

  /** Resets all connections between the two nodes, whichever side opened them. */
  reset({ from, to }: DirectedLink): void {
    const relays = [
      ...this.#relaysOnLink({ from, to }),
      ...this.#relaysOnLink({ from: to, to: from }),
    ];
    for (const relay of relays) relay.reset();
  }

  /** See `NodeRuntime.holdCloses`. */
  holdCloses(node: string, isHeld: boolean): void {
    if (isHeld) this.#heldNodes.add(node);
    else if (this.#heldNodes.delete(node))
      for (const { name } of this.#plan.nodes) this.reset({ from: node, to: name });
  }

  /**
   * Probes a link by connecting to etcd on the destination node. If there is no relay for that,
   * probes in the opposite direction.
   */
  async probe({ from, to }: DirectedLink): Promise<LinkProbe> {
    const forwardRelay = this.#relays.get(relayKey({ from, to }, 'store'));
    const relay = forwardRelay ?? this.#relays.get(relayKey({ from: to, to: from }, 'store'));
    return (await relay?.probe()) ?? 'refused';
  }

  close(): void {
    for (const relay of this.#relays.values()) relay.close();
  }

  /** Creates the missing relays and closes those of removed nodes. Returns the links of the new relays. */
  #syncRelays(): DirectedLink[] {
    const newLinks: DirectedLink[] = [];
    const requiredKeys = new Set<string>();
    for (const [source, target, service] of this.#listRoutes()) {
      const link = { from: source.name, to: target.name };
      const key = relayKey(link, service);
      requiredKeys.add(key);
      const ports = service === 'store' ? listStorePorts(target) : [fleetReportsPort];
      const existing = this.#relays.get(key);
      if (existing?.serves(ports) === true) continue;
      existing?.close();
      this.#relays.set(key, this.#createRelay(source, target, ports));
      newLinks.push(link);
    }
    for (const [key, relay] of this.#relays) {
      if (requiredKeys.has(key)) continue;
      relay.close();
      this.#relays.delete(key);
    }
    return newLinks;
  }

  /**
   * Lists the relays that the cluster needs. A worker's etcd proxy needs none, because no other node connects
   * to it. A bare node needs none for fleet, because it has no fleetd.
   */
  #listRoutes(): (readonly [source: NodePlan, target: NodePlan, service: LinkedService])[] {
    const { nodes } = this.#plan;
    return nodes.flatMap((target) =>
      linkedServices
        .filter((service) =>
          service === 'store' ? isCentral(target) : target.barePorts === undefined,
        )
        .flatMap((service) =>
          nodes
            .filter((source) => source.name !== target.name)
            .map((source) => [source, target, service] as const),
        ),
    );
  }

  #relaysOnLink(link: DirectedLink): LinkRelay[] {
    return linkedServices.flatMap((service) => this.#relays.get(relayKey(link, service)) ?? []);
  }

  #relaysTo(endpoint: string): LinkRelay[] {
    return this.#plan.nodes.flatMap(({ name }) => this.#relays.get(`${name}>${endpoint}`) ?? []);
  }

  async #openRelaysTo(endpoint: string): Promise<void> {
    await Promise.all(this.#relaysTo(endpoint).map((relay) => relay.markUp()));
  }

  async #applyRules({ from, to }: DirectedLink): Promise<void> {
    const forward = this.#rules.get(linkKey({ from, to })) ?? healthyLinkRule;
    const backward = this.#rules.get(linkKey({ from: to, to: from })) ?? healthyLinkRule;
    await Promise.all(
      this.#relaysOnLink({ from, to }).map((relay) => relay.setRules(forward, backward)),
    );
  }

  #createRelay(source: NodePlan, target: NodePlan, ports: readonly number[]): LinkRelay {
    const { address, barePorts } = target;
    const [peerUrl = ''] = currentUrls(target).peer;
    const needsMemberList =
      findReplacedComponent(this.#plan, source) === 'proxy' &&
      peerUrl.startsWith('http:') &&
      !ports.includes(fleetReportsPort);
    const dialMap = createDialMap(`${this.#plan.number}.${source.number}`);
    return new LinkRelay({
      peerServer: needsMemberList ? serveMemberList(peerUrl, dialMap) : undefined,
      ...(barePorts === undefined
        ? { listenHost: linkAddress(this.#plan.number, source.number, target.number) }
        : { listenHost: address, listenPorts: [bareRelayPort(source.number, barePorts)] }),
      targetHost: address,
      ports,
      admit: this.#admit,
      holdsCloses: () => [source, target].some(({ name }) => this.#heldNodes.has(name)),
      peerPorts: listPorts({ ...currentUrls(target), client: [] }),
      clock: this.#clock,
      prng: this.#prng.fork(`${source.name}>${target.name}`),
    });
  }
}

/**
 * Returns the node's etcd ports that need a relay. For a bare node that is only the peer port, because bare
 * nodes run no clients.
 */
function listStorePorts(node: NodePlan): readonly number[] {
  return node.barePorts === undefined ? listPorts(currentUrls(node)) : [node.barePorts.peer];
}

function linkKey({ from, to }: DirectedLink): string {
  return `${from}>${to}`;
}

function endpointKey(node: string, service: LinkedService): string {
  return `${node} ${service}`;
}

function relayKey({ from, to }: DirectedLink, service: LinkedService): string {
  return `${from}>${endpointKey(to, service)}`;
}
