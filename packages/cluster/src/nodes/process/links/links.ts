// The directed links of a process cluster. It keeps a relay for each service that one node connects
// to on another, and the rules for the bytes in each direction.
import type { Clock, Prng } from '@corral/kit';
import type { LinkName } from '@corral/trials';
import { linkAddress } from '../../../model/plan/addresses.js';
import type { ClusterPlan, NodePlan } from '../../../model/plan/cluster-plan.js';
import { nodeUrls, portsOf } from '../../../model/store-settings/store-urls.js';
import { passRule } from '../../../model/runtime/runtime.js';
import type { LinkProbe, LinkRule } from '../../../model/runtime/runtime.js';
import { fleetReportsPort } from '../environment/node-environment.js';
import { LinkRelay } from './relay.js';

/** The services that nodes connect to. Each has its own relays, because one can be up while the other is down. */
export type Dialled = 'store' | 'fleet';
const dialled = ['store', 'fleet'] as const satisfies readonly Dialled[];

export class Links {
  readonly #clock: Clock;
  readonly #prng: Prng;
  readonly #relays = new Map<string, LinkRelay>();
  readonly #rules = new Map<string, LinkRule>();
  /** The services that are up and accept connections, keyed by `endpointKey`. */
  readonly #up = new Set<string>();
  #plan: ClusterPlan;

  constructor(options: { readonly plan: ClusterPlan; readonly clock: Clock; readonly prng: Prng }) {
    this.#plan = options.plan;
    this.#clock = options.clock;
    this.#prng = options.prng;
    this.#create();
  }

  /** Updates the relays after nodes were added or removed. */
  async setPlan(plan: ClusterPlan): Promise<void> {
    this.#plan = plan;
    await Promise.all(this.#create().map((link) => this.#apply(link)));
    await Promise.all([...this.#up].map((end) => this.#open(end)));
  }

  /** Makes the relays to a node's store or fleetd accept connections while it is up, and refuse them otherwise. */
  async setUp(node: string, what: Dialled, up: boolean): Promise<void> {
    const end = endOf(node, what);
    if (up) {
      this.#up.add(end);
      await this.#open(end);
      return;
    }
    this.#up.delete(end);
    for (const relay of this.#towards(end)) relay.shut();
  }

  /** Sets the rule for the bytes that flow from `from` to `to`, whichever side opened the connection. */
  async setRule(link: LinkName, rule: LinkRule): Promise<void> {
    if (rule === passRule) this.#rules.delete(nameOf(link));
    else this.#rules.set(nameOf(link), rule);
    await this.#apply(link);
    await this.#apply({ from: link.to, to: link.from });
  }

  /** Resets all connections between the two nodes, whichever side opened them. */
  reset({ from, to }: LinkName): void {
    const both = [...this.#of({ from, to }), ...this.#of({ from: to, to: from })];
    for (const relay of both) relay.reset();
  }

  /**
   * Probes a link by connecting to the store at its destination. If there is no relay to that
   * store, connects in the opposite direction.
   */
  async probe({ from, to }: LinkName): Promise<LinkProbe> {
    const own = this.#relays.get(keyOf({ from, to }, 'store'));
    const relay = own ?? this.#relays.get(keyOf({ from: to, to: from }, 'store'));
    return (await relay?.probe()) ?? 'refused';
  }

  close(): void {
    for (const relay of this.#relays.values()) relay.close();
  }

  /** Creates the missing relays and closes those of removed nodes. Returns the links of the new relays. */
  #create(): LinkName[] {
    const made: LinkName[] = [];
    const wanted = new Set<string>();
    for (const [source, target, what] of this.#pairs()) {
      const link = { from: source.name, to: target.name };
      const key = keyOf(link, what);
      wanted.add(key);
      const ports = what === 'store' ? portsOf(nodeUrls(target)) : [fleetReportsPort];
      const there = this.#relays.get(key);
      if (there?.serves(ports) === true) continue;
      there?.close();
      this.#relays.set(key, this.#relay(source, target, ports));
      made.push(link);
    }
    for (const [key, relay] of this.#relays) {
      if (wanted.has(key)) continue;
      relay.close();
      this.#relays.delete(key);
    }
    return made;
  }

  /** Lists each source, target and service that needs a relay. No node connects to a worker's store. */
  #pairs(): (readonly [source: NodePlan, target: NodePlan, what: Dialled])[] {
    const { nodes } = this.#plan;
    return nodes.flatMap((target) =>
      dialled
        .filter((what) => what !== 'store' || target.role !== 'worker')
        .flatMap((what) =>
          nodes
            .filter((source) => source.name !== target.name)
            .map((source) => [source, target, what] as const),
        ),
    );
  }

  #of(link: LinkName): LinkRelay[] {
    return dialled.flatMap((what) => this.#relays.get(keyOf(link, what)) ?? []);
  }

  #towards(end: string): LinkRelay[] {
    return [...this.#relays].filter(([key]) => key.endsWith(`>${end}`)).map(([, relay]) => relay);
  }

  async #open(end: string): Promise<void> {
    await Promise.all(this.#towards(end).map((relay) => relay.open()));
  }

  async #apply({ from, to }: LinkName): Promise<void> {
    const forward = this.#rules.get(nameOf({ from, to })) ?? passRule;
    const backward = this.#rules.get(nameOf({ from: to, to: from })) ?? passRule;
    await Promise.all(this.#of({ from, to }).map((relay) => relay.setRules(forward, backward)));
  }

  #relay(source: NodePlan, target: NodePlan, ports: readonly number[]): LinkRelay {
    return new LinkRelay({
      listenHost: linkAddress(this.#plan.number, source.number, target.number),
      targetHost: target.address,
      ports,
      clock: this.#clock,
      prng: this.#prng.fork(`${source.name}>${target.name}`),
    });
  }
}

function nameOf({ from, to }: LinkName): string {
  return `${from}>${to}`;
}

function endOf(node: string, what: Dialled): string {
  return `${node} ${what}`;
}

function keyOf({ from, to }: LinkName, what: Dialled): string {
  return `${from}>${endOf(to, what)}`;
}
