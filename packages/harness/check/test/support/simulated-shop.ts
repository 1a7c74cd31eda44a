// A shop with two API replicas, a queue, a worker and a database, together with its client program. The client ignores
// its node. It runs on the fake clock.
import { systemClock } from '@corral/kit';
import type { FaultRecord, FaultSpec } from '../../src/faults.js';
import { ServiceDownError } from '../../src/service/checked-service.js';
import type { CheckedService } from '../../src/service/checked-service.js';
import type { ClientResponse } from '../../src/service/client-process.js';
import type { ServiceLayout } from '../../src/service/project.js';
import { IdSequence } from '../../src/workload/id-sequence.js';
import type { SetWorkloadOptions } from '../../src/workload/service-options.js';
import { SetWorkload } from '../../src/workload/set-workload.js';
import { IdleService } from './fake-service.js';
import { toProjectLayout } from './project-layout.js';

export type ShopOptions = {
  readonly bug?:
    | 'volatile-queue'
    | 'drops-job'
    | 'duplicates-job'
    | 'worker-never-reconnects'
    | 'worker-exits'
    | 'api-never-reconnects'
    | 'one-api-breaks';
  /** The jobs per second that the worker stores. Default: all at once. */
  readonly throughput?: number;
  /** How long a job is hidden if the worker crashes while it has that job. */
  readonly redeliveryMs?: number;
  /** Default: `repeatable-read`. */
  readonly features?: readonly string[];
  readonly layout?: ServiceLayout;
};

export const shopServices = ['api*2', 'db', 'queue', 'worker'];
const restartMs = 1_000;

export class SimulatedShop extends IdleService implements CheckedService {
  /** The longest that the queue has been. */
  backlogMax = 0;
  readonly #options: ShopOptions;
  readonly #active = new Map<number, readonly string[]>();
  readonly #restartedAt = new Map<string, number>();
  readonly #stored: number[] = [];
  #queue: number[] = [];
  #hidden: { readonly id: number; readonly until: number }[] = [];
  #workedUntil = 0;
  #faults = 0;
  #requests = 0;
  #dbCrashedAt = Infinity;

  constructor(options: ShopOptions) {
    super(options.layout ?? toProjectLayout(shopServices));
    this.#options = options;
  }

  inject(spec: FaultSpec): Promise<FaultRecord | undefined> {
    const { bug, redeliveryMs } = this.#options;
    const nodes = 'node' in spec ? spec.node.split(',') : [];
    const crashed = spec.kind === 'pause' ? [] : nodes;
    this.#work();
    if (crashed.includes('queue') && bug === 'volatile-queue') this.#queue = [];
    if (crashed.includes('db')) this.#dbCrashedAt = systemClock.now();
    if (crashed.includes('db') && bug === 'drops-job') this.#stored.pop();
    if (crashed.includes('worker') && bug === 'duplicates-job')
      this.#queue.push(...this.#stored.slice(-1));
    if (crashed.includes('worker') && redeliveryMs !== undefined)
      this.#hidden.push(
        ...this.#stored.splice(-1).map((id) => ({ id, until: systemClock.now() + redeliveryMs })),
      );
    if ('unit' in spec) {
      for (const node of nodes) this.#restartedAt.set(node, systemClock.now() + restartMs);
      return Promise.resolve(undefined);
    }
    this.#active.set((this.#faults += 1), nodes);
    return Promise.resolve({ id: this.#faults, spec, since: '', until: null });
  }

  heal(faults: readonly FaultRecord[]): Promise<void> {
    this.#work();
    for (const { id } of faults) this.#active.delete(id);
    return Promise.resolve();
  }

  override readonly restoreUnit = (node: string): Promise<undefined> => {
    // The worker notices the lost connection only after the first writes have resumed.
    const hasExited =
      this.#options.bug === 'worker-exits' && systemClock.now() > this.#dbCrashedAt + 4_000;
    return hasExited && node === 'worker'
      ? Promise.reject(new ServiceDownError(node, 'worker exited'))
      : Promise.resolve(undefined);
  };

  override readonly findClues = () => Promise.resolve(['a clue']);
  override readonly listDataNodes = () =>
    Promise.resolve(this.#options.bug === 'volatile-queue' ? ['db'] : ['db', 'queue']);

  workload(calls: object): SetWorkload {
    return new SetWorkload(calls as SetWorkloadOptions, { ids: new IdSequence() });
  }

  send(request: object): Promise<ClientResponse> {
    const { op, value = 0 } = request as { readonly op: string; readonly value?: number };
    return Promise.resolve({ id: 0, ...this.#respond(op, value) });
  }

  #respond(op: string, id: number): Omit<ClientResponse, 'id'> {
    const { bug, features = ['repeatable-read'] } = this.#options;
    const hasDbCrashed = this.#dbCrashedAt < Infinity;
    const fail = (error: string) => ({ type: 'unknown', error }) as const;
    this.#work();
    if (op === 'setup') return { type: 'ok', features };
    if (op === 'read-copy') return { type: 'unsupported' };
    if (!this.#isUp('api-1') && !this.#isUp('api-2')) return fail('no API');
    if (bug === 'one-api-breaks' && hasDbCrashed && (this.#requests += 1) % 2 === 0)
      return fail('bad gateway');
    if (op === 'read') {
      const isConnected = this.#isUp('db') && !(bug === 'api-never-reconnects' && hasDbCrashed);
      return isConnected ? { type: 'ok', value: [...this.#stored] } : fail('no database');
    }
    if (!this.#isUp('queue')) return fail('no queue');
    this.backlogMax = Math.max(this.backlogMax, this.#queue.push(id));
    this.#work();
    return { type: 'ok' };
  }

  /** Stores the jobs that the worker could have done since the last call. */
  #work(): void {
    const { bug = '', throughput = Infinity } = this.#options;
    const now = systemClock.now();
    this.#queue.push(...this.#hidden.filter(({ until }) => until <= now).map(({ id }) => id));
    this.#hidden = this.#hidden.filter(({ until }) => until > now);
    const isStuck = bug.startsWith('worker-') && this.#dbCrashedAt < Infinity;
    const canWork = !isStuck && ['db', 'queue', 'worker'].every((node) => this.#isUp(node));
    const count =
      throughput === Infinity
        ? Infinity
        : Math.floor(((now - this.#workedUntil) * throughput) / 1_000);
    if (canWork) this.#stored.push(...this.#queue.splice(0, count));
    this.#workedUntil =
      canWork && this.#queue.length > 0 ? this.#workedUntil + (1_000 * count) / throughput : now;
  }

  #isUp(node: string): boolean {
    return (
      (this.#restartedAt.get(node) ?? 0) <= systemClock.now() &&
      ![...this.#active.values()].some((nodes) => nodes.includes(node))
    );
  }
}
