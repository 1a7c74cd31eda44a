// Manages a cluster's client proxies from the daemon's main thread. Tracks their addresses and link
// rules, and owns the worker thread that runs them.
import { Worker } from 'node:worker_threads';
import { ClusterError, errorMessage } from '@corral/kit';
import type { Logger } from '@corral/kit';
import type { DirectedLink } from '@corral/check';
import { clientEndpoint } from '@corral/check/faults';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { findInstallation } from '../../model/installation/installation.js';
import type {
  RequestFaultSpec,
  RequestFaultOutcome,
  KillLeader,
  RequestFaultInjector,
} from '../../model/runtime/request-faults.js';
import { healthyLinkRule } from '../../model/runtime/runtime.js';
import type { ClientListeners, LinkProbe, LinkRule } from '../../model/runtime/runtime.js';
import type { ClientProxyPlan, ClientProxyState } from './client-proxy.js';
import type {
  WorkerResponse,
  ProxyCommand,
  WorkerRequest,
  RouteRequest,
  KillRequest,
} from './worker-messages.js';
import { planClientProxy } from './proxy-plan.js';
import { currentUrls } from '../../model/store-settings/observed-store.js';

type PendingCall = {
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: Error) => void;
};

const initialState: ClientProxyState = {
  isUp: false,
  there: healthyLinkRule,
  back: healthyLinkRule,
};

export class ClientProxies implements ClientListeners, RequestFaultInjector {
  readonly #logger: Logger;
  readonly #states = new Map<string, ClientProxyState>();
  readonly #pendingCalls = new Map<number, PendingCall>();
  #plan: ClusterPlan;
  /** Undefined until `watch` has enabled the fault proxy. */
  #killLeader: KillLeader | undefined;
  #ports: readonly number[] = [];
  #getMemberUrls: (() => readonly string[]) | undefined;
  #worker: Worker | undefined;
  #lastId = 0;

  constructor({ plan, logger }: { readonly plan: ClusterPlan; readonly logger: Logger }) {
    this.#plan = plan;
    this.#logger = logger;
  }

  async setPlan(plan: ClusterPlan): Promise<void> {
    const names = plan.nodes.map(({ name }) => name);
    const removedNodes = [...this.#states.keys()].filter((node) => !names.includes(node));
    this.#plan = plan;
    for (const node of removedNodes) this.#states.delete(node);
    await Promise.all([
      ...removedNodes.map((node) => this.#send({ kind: 'remove', node })),
      ...names.map((node) => this.#updateState(node, {})),
    ]);
  }

  /** Tells the node's proxy whether the node is up. The proxy refuses connections while `isUp` is false. */
  setServing(node: string, isUp: boolean): Promise<void> {
    return this.#updateState(node, { isUp });
  }

  /** See `NodeRuntime.holdCloses`. */
  holdCloses(node: string, isHeld: boolean): Promise<void> {
    return this.#updateState(node, { holdsCloses: isHeld });
  }

  async servePorts(ports: readonly number[], route: () => readonly string[]): Promise<void> {
    // Do nothing if the ports are already open. That happens when a daemon has adopted a running cluster, and
    // is later asked to boot it.
    if (this.#ports.length > 0) return;
    this.#getMemberUrls = route;
    await this.#send({ kind: 'ports', ports }).catch((error: unknown) => {
      throw new ClusterError('E_PORT_TAKEN', `cannot listen on --port: ${errorMessage(error)}`);
    });
    this.#ports = ports;
  }

  async isUsed(): Promise<boolean> {
    const mayHaveUnobservedClients = this.#plan.nodes.some((node) => {
      const urls = currentUrls(node).client;
      const hasProxy = this.#findProxyPlan(node.name) !== undefined;
      return urls.some((url) => !hasProxy || url.startsWith('https:'));
    });
    return mayHaveUnobservedClients || ((await this.#send({ kind: 'used' })) as boolean);
  }

  /** Whether the link connects clients to a node, as opposed to two nodes. */
  isClientLink({ from, to }: DirectedLink): boolean {
    // If a cloud-config has named a node "client", the name refers to that node.
    const isNodeName = this.#plan.nodes.some(({ name }) => name === clientEndpoint);
    return !isNodeName && (from === clientEndpoint || to === clientEndpoint);
  }

  /**
   * Sets the rule for one direction of the link between clients and a node. A node without etcd has no proxy,
   * so its rule is stored until the node gets a proxy.
   */
  setRule(link: DirectedLink, rule: LinkRule): Promise<void> {
    const node = nodeOnLink(link);
    return this.#updateState(node, link.from === clientEndpoint ? { there: rule } : { back: rule });
  }

  async reset(link: DirectedLink): Promise<void> {
    await this.#send({ kind: 'reset', node: nodeOnLink(link) });
  }

  async probe(link: DirectedLink): Promise<LinkProbe> {
    return ((await this.#send({ kind: 'probe', node: nodeOnLink(link) })) ??
      'refused') as LinkProbe;
  }

  async watch(killLeader: KillLeader): Promise<void> {
    if (!this.#plan.nodes.some(({ name }) => this.#findProxyPlan(name) !== undefined)) {
      const message =
        'cannot inject a request fault: clients connect to the members directly, without a client proxy';
      throw new ClusterError('E_FAULT_UNAVAILABLE', message);
    }
    this.#killLeader = killLeader;
    await this.#send({ kind: 'watch' });
  }

  async failNext(fault: RequestFaultSpec): Promise<RequestFaultOutcome> {
    return (await this.#send({ kind: 'fail', failure: fault })) as RequestFaultOutcome;
  }

  async cancelPending(): Promise<void> {
    if (this.#killLeader !== undefined) await this.#send({ kind: 'forget' });
  }

  async countUnwatched(): Promise<number> {
    return (await this.#send({ kind: 'unwatched' })) as number;
  }

  async close(): Promise<void> {
    const worker = this.#worker;
    this.#worker = undefined;
    worker?.removeAllListeners('exit');
    await worker?.terminate();
  }

  async #updateState(node: string, change: Partial<ClientProxyState>): Promise<void> {
    const state = { ...(this.#states.get(node) ?? initialState), ...change };
    this.#states.set(node, state);
    const plan = this.#findProxyPlan(node);
    if (plan !== undefined) await this.#send({ kind: 'set', node, plan, state });
  }

  #findProxyPlan(node: string): ClientProxyPlan | undefined {
    const nodePlan = this.#plan.nodes.find(({ name }) => name === node);
    return nodePlan === undefined ? undefined : planClientProxy(this.#plan, nodePlan);
  }

  #send(command: ProxyCommand): Promise<unknown> {
    this.#worker ??= this.#startWorker();
    this.#lastId += 1;
    const request: WorkerRequest = { id: this.#lastId, order: command };
    this.#worker.postMessage(request);
    return new Promise((resolve, reject) =>
      this.#pendingCalls.set(request.id, { resolve, reject }),
    );
  }

  #startWorker(): Worker {
    // Do not inherit this process's Node.js options, because `--conditions` could make the worker
    // load different code.
    const worker = new Worker(findInstallation().doors, { execArgv: [] });
    let hasResponded = false;
    worker.on('message', (message: WorkerResponse | KillRequest | RouteRequest) => {
      if ('wantsRoute' in message) {
        this.#send({ kind: 'route', urls: this.#getMemberUrls?.() ?? [] }).catch(() => undefined);
        return;
      }
      if ('wish' in message) {
        void this.#handleKillRequest(message);
        return;
      }
      const { id, result, error } = message;
      hasResponded = true;
      const call = this.#pendingCalls.get(id);
      this.#pendingCalls.delete(id);
      if (error === undefined) call?.resolve(result);
      else call?.reject(new Error(error));
    });
    worker.on('error', (error) => {
      this.#logger.error('the client proxies failed', { error: errorMessage(error) });
    });
    worker.on('exit', () => {
      this.#worker = undefined;
      for (const { reject } of this.#pendingCalls.values())
        reject(new Error('the client proxies stopped'));
      this.#pendingCalls.clear();
      // Do not restart a worker that never responded, because it probably cannot start.
      if (!hasResponded) return;
      if (this.#killLeader !== undefined) this.#send({ kind: 'watch' }).catch(() => undefined);
      this.#send({ kind: 'ports', ports: this.#ports }).catch(() => undefined);
      void this.setPlan(this.#plan).catch(() => undefined);
    });
    return worker;
  }

  async #handleKillRequest({ wish: killId, toKill: memberUrl }: KillRequest): Promise<void> {
    let error: string | undefined;
    try {
      await this.#killLeader?.(memberUrl);
    } catch (cause) {
      error = errorMessage(cause);
    }
    await this.#send({ kind: 'killed', wish: killId, error }).catch(() => undefined);
  }
}

function nodeOnLink({ from, to }: DirectedLink): string {
  return from === clientEndpoint ? to : from;
}
