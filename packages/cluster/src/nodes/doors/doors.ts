// The daemon's handle on the client proxies of a cluster. It tracks their addresses and link rules,
// and manages the worker thread that runs them.
import { Worker } from 'node:worker_threads';
import { ClusterError, errorMessage } from '@corral/kit';
import type { Logger } from '@corral/kit';
import type { LinkName } from '@corral/trials';
import { client } from '@corral/trials/faults';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { findInstallation } from '../../model/programs/installation.js';
import type {
  FailureOrder,
  FailureOutcome,
  KillLeader,
  RequestFailures,
} from '../../model/runtime/request-failures.js';
import { passRule } from '../../model/runtime/runtime.js';
import type { ClientSide, LinkProbe, LinkRule } from '../../model/runtime/runtime.js';
import { nodeUrls } from '../../model/store-settings/store-urls.js';
import type { DoorPlan, DoorState } from './door.js';
import type { Answer, Order, Request, RouteWish, Wish } from './orders.js';
import { planDoor } from './plan-door.js';

type Waiting = {
  readonly resolve: (result: unknown) => void;
  readonly reject: (why: Error) => void;
};

const shut: DoorState = { isUp: false, there: passRule, back: passRule };

export class Doors implements ClientSide, RequestFailures {
  readonly #logger: Logger;
  readonly #states = new Map<string, DoorState>();
  readonly #waiting = new Map<number, Waiting>();
  #plan: ClusterPlan;
  /** Set once the fault proxy has been enabled by `watch`. */
  #killLeader: KillLeader | undefined;
  #ports: readonly number[] = [];
  #route: (() => readonly string[]) | undefined;
  #thread: Worker | undefined;
  #lastId = 0;

  constructor({ plan, logger }: { readonly plan: ClusterPlan; readonly logger: Logger }) {
    this.#plan = plan;
    this.#logger = logger;
  }

  /** Updates the proxies after nodes were added or removed. */
  async setPlan(plan: ClusterPlan): Promise<void> {
    const names = plan.nodes.map(({ name }) => name);
    const gone = [...this.#states.keys()].filter((node) => !names.includes(node));
    this.#plan = plan;
    for (const node of gone) this.#states.delete(node);
    await Promise.all([
      ...gone.map((node) => this.#tell({ kind: 'remove', node })),
      ...names.map((node) => this.#change(node, {})),
    ]);
  }

  /** Makes a node's proxy accept connections while its store is serving, and refuse them otherwise. */
  setUp(node: string, isUp: boolean): Promise<void> {
    return this.#change(node, { isUp });
  }

  async servePorts(ports: readonly number[], route: () => readonly string[]): Promise<void> {
    // The ports may already be open, because a daemon that has adopted a cluster can also be asked
    // to boot it.
    if (this.#ports.length > 0) return;
    this.#route = route;
    await this.#tell({ kind: 'ports', ports }).catch((error: unknown) => {
      throw new ClusterError('E_PORT_TAKEN', `cannot listen on --port: ${errorMessage(error)}`);
    });
    this.#ports = ports;
  }

  async isUsed(): Promise<boolean> {
    const isUnseen = this.#plan.nodes.some((node) => {
      const urls = nodeUrls(node).client;
      const hasDoor = this.#planOf(node.name) !== undefined;
      return urls.some((url) => !hasDoor || url.startsWith('https:'));
    });
    return isUnseen || ((await this.#tell({ kind: 'used' })) as boolean);
  }

  /** Whether the link connects clients to a node, as opposed to two nodes. */
  has({ from, to }: LinkName): boolean {
    // A cloud-config may have named a node "client".
    const isNode = this.#plan.nodes.some(({ name }) => name === client);
    return !isNode && (from === client || to === client);
  }

  /**
   * Sets the rule for one direction of a client link. Throws ClusterError E_FAULT_UNAVAILABLE if
   * the node has no client proxy.
   */
  async setRule(link: LinkName, rule: LinkRule): Promise<void> {
    const node = nodeOf(link);
    if (this.#planOf(node) === undefined)
      throw new ClusterError('E_FAULT_UNAVAILABLE', noDoor(node));
    return this.#change(node, link.from === client ? { there: rule } : { back: rule });
  }

  async reset(link: LinkName): Promise<void> {
    await this.#tell({ kind: 'reset', node: nodeOf(link) });
  }

  async probe(link: LinkName): Promise<LinkProbe> {
    return ((await this.#tell({ kind: 'probe', node: nodeOf(link) })) ?? 'refused') as LinkProbe;
  }

  async watch(killLeader: KillLeader): Promise<void> {
    if (!this.#plan.nodes.some(({ name }) => this.#planOf(name) !== undefined)) {
      const message =
        'cannot inject a request fault: clients connect to the members directly, without a client proxy';
      throw new ClusterError('E_FAULT_UNAVAILABLE', message);
    }
    this.#killLeader = killLeader;
    await this.#tell({ kind: 'watch' });
  }

  async failNext(failure: FailureOrder): Promise<FailureOutcome> {
    return (await this.#tell({ kind: 'fail', failure })) as FailureOutcome;
  }

  async forget(): Promise<void> {
    if (this.#killLeader !== undefined) await this.#tell({ kind: 'forget' });
  }

  async unwatched(): Promise<number> {
    return (await this.#tell({ kind: 'unwatched' })) as number;
  }

  async close(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;
    thread?.removeAllListeners('exit');
    await thread?.terminate();
  }

  async #change(node: string, change: Partial<DoorState>): Promise<void> {
    const state = { ...(this.#states.get(node) ?? shut), ...change };
    this.#states.set(node, state);
    const plan = this.#planOf(node);
    if (plan !== undefined) await this.#tell({ kind: 'set', node, plan, state });
  }

  #planOf(node: string): DoorPlan | undefined {
    const found = this.#plan.nodes.find(({ name }) => name === node);
    return found === undefined ? undefined : planDoor(this.#plan, found);
  }

  #tell(order: Order): Promise<unknown> {
    this.#thread ??= this.#start();
    this.#lastId += 1;
    const request: Request = { id: this.#lastId, order };
    this.#thread.postMessage(request);
    return new Promise((resolve, reject) => this.#waiting.set(request.id, { resolve, reject }));
  }

  #start(): Worker {
    // Do not inherit this process's Node.js options, because `--conditions` could make the worker
    // load different code.
    const thread = new Worker(findInstallation().doors, { execArgv: [] });
    let hasAnswered = false;
    thread.on('message', (message: Answer | Wish | RouteWish) => {
      if ('wantsRoute' in message) {
        this.#tell({ kind: 'route', urls: this.#route?.() ?? [] }).catch(() => undefined);
        return;
      }
      if ('wish' in message) {
        void this.#fulfil(message);
        return;
      }
      const { id, result, error } = message;
      hasAnswered = true;
      const waiting = this.#waiting.get(id);
      this.#waiting.delete(id);
      if (error === undefined) waiting?.resolve(result);
      else waiting?.reject(new Error(error));
    });
    thread.on('error', (error) => {
      this.#logger.error('the client proxies failed', { error: errorMessage(error) });
    });
    thread.on('exit', () => {
      this.#thread = undefined;
      for (const { reject } of this.#waiting.values())
        reject(new Error('the client proxies stopped'));
      this.#waiting.clear();
      // Do not restart a worker that never responded, because it probably cannot start.
      if (!hasAnswered) return;
      if (this.#killLeader !== undefined) this.#tell({ kind: 'watch' }).catch(() => undefined);
      this.#tell({ kind: 'ports', ports: this.#ports }).catch(() => undefined);
      void this.setPlan(this.#plan).catch(() => undefined);
    });
    return thread;
  }

  async #fulfil({ wish, toKill }: Wish): Promise<void> {
    let error: string | undefined;
    try {
      await this.#killLeader?.(toKill);
    } catch (why) {
      error = errorMessage(why);
    }
    await this.#tell({ kind: 'killed', wish, error }).catch(() => undefined);
  }
}

function nodeOf({ from, to }: LinkName): string {
  return from === client ? to : from;
}

function noDoor(node: string): string {
  return `${node} has no client proxy, so faults cannot be injected between it and clients`;
}
