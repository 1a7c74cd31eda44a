// The runtime that runs nodes as host processes, inside the daemon. It provides their directories,
// loopback addresses and supervisors, a relay on every link, and an in-process discovery service.
import { mkdirSync } from 'node:fs';
import { errorMessage, removeTree } from '@corral/kit';
import type { Clock, Logger, Prng } from '@corral/kit';
import type { DirectedLink } from '@corral/check';
import type { RequestFaultInjector } from '../../model/runtime/request-faults.js';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import type {
  ClientListeners,
  DiscoveryHandle,
  LinkProbe,
  LinkRule,
  NodeHandle,
  NodeRuntime,
  PublishedRelays,
} from '../../model/runtime/runtime.js';
import { isPublishedLink } from '../../model/runtime/runtime.js';
import type { ClusterState } from '../../model/state/cluster-state.js';
import { DescriptorReserve } from '../relay/descriptor-reserve.js';
import { ClientProxies } from '../client-proxy/client-proxies.js';
import { ClusterDiscovery } from './discovery/discovery.js';
import { unitLimitsWithoutNamespaces } from './sandbox/namespaces.js';
import { NamespaceSupport } from './sandbox/node-sandbox.js';
import { requirePorts } from '../host/preflight.js';
import { ProcessLinks } from './links/links.js';
import type { ProgramPaths } from '../../model/installation/installation.js';
import { ProcessNode } from './node.js';
import type { ProcessNodeOptions } from './node-options.js';
import type { Capacity } from '../../model/runtime/capacity.js';
import { readHostCapacity } from '../host/capacity.js';

export type ProcessRuntimeOptions = {
  readonly state: ClusterState;
  readonly plan: ClusterPlan;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly pid: number;
  readonly nodeBinary: string;
  readonly hostPath: string;
  readonly programs: ProgramPaths;
  /** Returns a string that changes whenever the installed programs change. */
  readonly programsFingerprint: () => string;
  readonly storeBuildId: () => string | undefined;
};

export class ProcessRuntime implements NodeRuntime {
  readonly kind = 'process';
  readonly discovery: DiscoveryHandle;
  readonly #options: ProcessRuntimeOptions;
  readonly #discovery: ClusterDiscovery;
  readonly #links: ProcessLinks;
  readonly #clientProxies: ClientProxies;
  readonly #namespaceSupport = new NamespaceSupport();
  readonly #nodes = new Map<string, ProcessNode>();
  #plan: ClusterPlan;
  #publishedRelays: PublishedRelays | undefined;
  #onShutdown: (node: string) => void = () => undefined;
  #onStoreChange: (node: NodePlan) => Promise<void> = () => Promise.resolve();

  constructor(options: ProcessRuntimeOptions) {
    this.#options = options;
    this.#plan = options.plan;
    const { plan, clock, prng, state } = options;
    this.#discovery = new ClusterDiscovery({ ...options, clusterDir: state.dir });
    this.discovery = this.#discovery;
    this.#links = new ProcessLinks({
      plan,
      clock,
      prng,
      admit: new DescriptorReserve(options).admit,
    });
    this.#clientProxies = new ClientProxies(options);
  }

  get clients(): ClientListeners {
    return this.#clientProxies;
  }

  get requests(): RequestFaultInjector {
    return this.#clientProxies;
  }

  readCapacity(): Promise<Capacity> {
    return Promise.resolve(readHostCapacity());
  }

  notes(): readonly string[] {
    const { deniedReason } = this.#namespaceSupport;
    if (deniedReason === undefined) return [];
    return [`${unitLimitsWithoutNamespaces}; ${deniedReason}`];
  }

  /** Adds a new node to the other nodes' hosts files, so that they can resolve its name by the time it starts. */
  async allocate(node: NodePlan): Promise<NodePlan> {
    if (node.ownCloudConfig !== undefined) await requirePorts(node, '. No node was added');
    this.#updateHostsFiles([...this.#plan.nodes, node]);
    return node;
  }

  create(node: NodePlan): NodeHandle {
    const { state, logger, plan } = this.#options;
    mkdirSync(state.nodeDir(node.name), { recursive: true });
    return this.createNode({
      ...this.#options,
      node,
      plan,
      nodes: () => this.#plan.nodes,
      namespaceSupport: this.#namespaceSupport,
      root: state.nodeRoot(node.name),
      logDir: state.nodeLogs(node.name),
      clusterDir: state.dir,
      discoveryProxy: () => this.#discovery.proxyAddress,
      onShutdown: () => this.#onShutdown(node.name),
      onStoreChange: (changed) => this.#onStoreChange(changed),
      onServing: async (service, isUp) => {
        await Promise.all([
          this.#links.setServing(node.name, service, isUp),
          ...(service === 'store' ? [this.#clientProxies.setServing(node.name, isUp)] : []),
        ]).catch((error: unknown) => {
          logger.error('cannot open a link', { node: node.name, error: errorMessage(error) });
        });
      },
    });
  }

  protected createNode(options: ProcessNodeOptions): NodeHandle {
    const processNode = new ProcessNode(options);
    this.#nodes.set(options.node.name, processNode);
    return processNode;
  }

  async remove(node: NodeHandle): Promise<void> {
    await node.stop();
    await node.kill();
    this.#nodes.delete(node.plan.name);
    removeTree(this.#options.state.nodeDir(node.plan.name));
  }

  setPlan(plan: ClusterPlan): Promise<void> {
    this.#plan = plan;
    this.#updateHostsFiles(plan.nodes);
    this.#updateClientProxies(plan);
    return this.#links.setPlan(plan);
  }

  setPublishedRelays(relays: PublishedRelays): void {
    this.#publishedRelays = relays;
  }

  async setLink(link: DirectedLink, rule: LinkRule): Promise<void> {
    if (isPublishedLink(link)) await this.#publishedRelays?.setRule(link, rule);
    else await this.#linkController(link).setRule(link, rule);
  }

  async resetLink(link: DirectedLink): Promise<void> {
    if (isPublishedLink(link)) this.#publishedRelays?.reset(link);
    else await this.#linkController(link).reset(link);
  }

  holdCloses(node: string, isHeld: boolean): Promise<void> {
    this.#links.holdCloses(node, isHeld);
    this.#publishedRelays?.holdCloses(node, isHeld);
    return this.#clientProxies.holdCloses(node, isHeld);
  }

  probeLink(link: DirectedLink): Promise<LinkProbe> {
    return this.#linkController(link).probe(link);
  }

  watchPowerActions(onShutdown: (node: string) => void): void {
    this.#onShutdown = onShutdown;
  }

  watchStores(onChange: (node: NodePlan) => Promise<void>): void {
    this.#onStoreChange = onChange;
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

  #linkController(link: DirectedLink): ClientProxies | ProcessLinks {
    return this.#clientProxies.isClientLink(link) ? this.#clientProxies : this.#links;
  }

  /** Updates the client proxies without waiting. Each node waits for its own proxy when it starts. */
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
