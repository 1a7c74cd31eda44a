// The runtime that runs nodes as host processes, inside the daemon. It provides their directories,
// loopback addresses and supervisors, a relay on every link, and an in-process discovery service.
import { mkdirSync } from 'node:fs';
import { errorMessage } from '@corral/kit';
import type { Clock, Logger, Prng } from '@corral/kit';
import type { LinkName } from '@corral/trials';
import type { RequestFailures } from '../../model/runtime/request-failures.js';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import { removeTree } from '../../model/home/remove-tree.js';
import type {
  ClientSide,
  DiscoveryHandle,
  LinkProbe,
  LinkRule,
  NodeHandle,
  NodeRuntime,
} from '../../model/runtime/runtime.js';
import type { ClusterState } from '../../model/home/state.js';
import { Doors } from '../doors/doors.js';
import { ClusterDiscovery } from './discovery/discovery.js';
import { Refusals } from './inside/node-holder.js';
import { Links } from './links/links.js';
import type { OwnPrograms } from '../../model/programs/installation.js';
import { ProcessNode } from './node.js';

export type ProcessRuntimeOptions = {
  readonly state: ClusterState;
  readonly plan: ClusterPlan;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly pid: number;
  readonly nodeBinary: string;
  readonly machinePath: string;
  readonly programs: OwnPrograms;
  /** Returns a string that changes whenever the installed programs change. */
  readonly stateOfPrograms: () => string;
  /** Returns the ID of the installed build of the store. */
  readonly codeOfStore: () => string | undefined;
};

export class ProcessRuntime implements NodeRuntime {
  readonly kind = 'process';
  readonly discovery: DiscoveryHandle;
  readonly #options: ProcessRuntimeOptions;
  readonly #discovery: ClusterDiscovery;
  readonly #links: Links;
  readonly #clientProxies: Doors;
  readonly #namespaceSupport = new Refusals();
  readonly #nodes = new Map<string, ProcessNode>();
  #plan: ClusterPlan;
  #onShutdown: (node: string) => void = () => undefined;

  constructor(options: ProcessRuntimeOptions) {
    this.#options = options;
    this.#plan = options.plan;
    const { plan, clock, prng, state } = options;
    this.#discovery = new ClusterDiscovery({ ...options, folder: state.folder });
    this.discovery = this.#discovery;
    this.#links = new Links({ plan, clock, prng });
    this.#clientProxies = new Doors(options);
  }

  get clients(): ClientSide {
    return this.#clientProxies;
  }

  get requests(): RequestFailures {
    return this.#clientProxies;
  }

  notes(): readonly string[] {
    const { reason } = this.#namespaceSupport;
    if (reason === undefined) return [];
    return [
      "units are not isolated from this machine: executables in the node's directory run with " +
        `your permissions, and units that need other executables are skipped; ${reason}`,
    ];
  }

  /** Adds the new node to the other nodes' hosts files, because they must resolve its name before it starts. */
  place(node: NodePlan): Promise<NodePlan> {
    this.#updateHostsFiles([...this.#plan.nodes, node]);
    return Promise.resolve(node);
  }

  create(node: NodePlan): NodeHandle {
    const { state, logger, plan } = this.#options;
    mkdirSync(state.nodeFolder(node.name), { recursive: true });
    const processNode = new ProcessNode({
      ...this.#options,
      node,
      plan,
      nodes: () => this.#plan.nodes,
      refusals: this.#namespaceSupport,
      root: state.nodeRoot(node.name),
      logFolder: state.nodeLogs(node.name),
      clusterFolder: state.folder,
      discoveryProxy: () => this.#discovery.proxyAddress,
      onOrder: () => this.#onShutdown(node.name),
      onServing: async (service, isUp) => {
        await Promise.all([
          this.#links.setUp(node.name, service, isUp),
          ...(service === 'store' ? [this.#clientProxies.setUp(node.name, isUp)] : []),
        ]).catch((error: unknown) => {
          logger.error('cannot open a link', { node: node.name, error: errorMessage(error) });
        });
      },
    });
    this.#nodes.set(node.name, processNode);
    return processNode;
  }

  async remove(node: NodeHandle): Promise<void> {
    await node.stop();
    await node.kill();
    this.#nodes.delete(node.plan.name);
    removeTree(this.#options.state.nodeFolder(node.plan.name));
  }

  setPlan(plan: ClusterPlan): Promise<void> {
    this.#plan = plan;
    this.#updateHostsFiles(plan.nodes);
    this.#updateClientProxies(plan);
    return this.#links.setPlan(plan);
  }

  setLink(link: LinkName, rule: LinkRule): Promise<void> {
    return this.#linkController(link).setRule(link, rule);
  }

  async resetLink(link: LinkName): Promise<void> {
    await this.#linkController(link).reset(link);
  }

  probeLink(link: LinkName): Promise<LinkProbe> {
    return this.#linkController(link).probe(link);
  }

  watchOrders(onShutdown: (node: string) => void): void {
    this.#onShutdown = onShutdown;
  }

  /** There is nothing to adopt, because process nodes exit with their daemon. */
  adopt(): Promise<void> {
    return Promise.resolve();
  }

  async close(): Promise<void> {
    this.#links.close();
    await this.#clientProxies.close();
    await this.#discovery.stop();
  }

  #linkController(link: LinkName): Doors | Links {
    return this.#clientProxies.has(link) ? this.#clientProxies : this.#links;
  }

  /** Updates the client proxies in the background. A starting node waits for its own proxy separately. */
  #updateClientProxies(plan: ClusterPlan): void {
    this.#clientProxies.setPlan(plan).catch((error: unknown) => {
      const { logger } = this.#options;
      logger.error('cannot open the client proxies', { error: errorMessage(error) });
    });
  }

  #updateHostsFiles(nodes: readonly NodePlan[]): void {
    for (const node of this.#nodes.values()) node.writeHosts(nodes);
  }
}
