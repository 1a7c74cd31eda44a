// A replicated set with a primary and two replicas, together with its client program. It runs on the fake clock.
import { systemClock } from '@corral/kit';
import type { Fault, FaultRecord, FaultSpec } from '../../src/faults.js';
import type { CheckedService } from '../../src/service/checked-service.js';
import type { ClientResponse } from '../../src/service/client-process.js';
import { IdSequence } from '../../src/workload/id-sequence.js';
import type { CallContext } from '../../src/workload/service-calls.js';
import type { SetWorkloadOptions } from '../../src/workload/service-options.js';
import { SetWorkload } from '../../src/workload/set-workload.js';
import { hold } from '../../src/workload/waits.js';
import { IdleService, layout } from './fake-service.js';

type Response = Omit<ClientResponse, 'id'>;

export type SimulationOptions = {
  /** What the client declares in its response to `setup`. Default: `repeatable-read`. */
  readonly features?: readonly string[];
  readonly bug?: 'split-brain' | 'no-sync' | 'stale-node-wins' | 'replays-log';
  /** Makes every node forward writes to the primary. */
  readonly hasProxy?: boolean;
  /** Default: 8,000. */
  readonly failoverMs?: number;
  /** How long a node's copy stays behind after the node has returned. Default: 1,000. */
  readonly catchUpMs?: number;
  /** Makes `read` remove the IDs that it returns. */
  readonly isQueue?: boolean;
  readonly readsCopies?: boolean;
  /** Returns how long a response of `node` takes. Default: no time. */
  readonly getLatencyMs?: (node: string, service: SimulatedService, op: string) => number;
  /** Replaces the response to a request, unless it returns undefined. */
  readonly intercept?: (
    op: string,
    node: string,
    service: SimulatedService,
  ) => Response | 'hang' | undefined;
};

export class SimulatedService extends IdleService implements CheckedService {
  /** The `op` of every request. */
  readonly requests: string[] = [];
  readonly injected: Fault[] = [];
  primary = 'w2';
  readonly #options: SimulationOptions;
  readonly #active = new Map<number, Fault>();
  readonly #log: unknown[] = [];
  /** The nodes that are behind, with the length of their copies and the time at which they catch up. */
  readonly #lags = new Map<string, { readonly length: number; until: number }>();
  #isolatedPrimary: string | undefined;

  constructor(options: SimulationOptions) {
    super();
    this.#options = options;
  }

  inject(spec: FaultSpec): Promise<FaultRecord> {
    const { bug, failoverMs = 8_000 } = this.#options;
    const id = this.injected.push(spec);
    const before = this.#listAvailable();
    if (!('unit' in spec)) this.#active.set(id, spec);
    const hit = before.filter((node) => !this.#listAvailable().includes(node));
    for (const node of hit) this.#lags.set(node, { length: this.#log.length, until: Infinity });
    if (bug === 'no-sync' && hit.length === layout.targets.length) this.#log.pop();
    if (bug === 'replays-log') this.#log.push(this.#log.at(-1));
    if (hit.includes(this.primary)) {
      if (spec.kind === 'cut') this.#isolatedPrimary = this.primary;
      systemClock.setTimer(failoverMs, () => {
        const [candidate = '', voter] = this.#listAvailable();
        if (this.#active.has(id) && voter !== undefined) this.primary = candidate;
      });
    }
    return Promise.resolve({ id, spec, since: '', until: null });
  }

  heal(faults: readonly FaultRecord[]): Promise<void> {
    const { bug, catchUpMs = 1_000 } = this.#options;
    for (const { id } of faults) this.#active.delete(id);
    this.#isolatedPrimary = undefined;
    const available = this.#listAvailable();
    for (const lag of available.flatMap((node) => this.#lags.get(node) ?? [])) {
      lag.until = Math.min(lag.until, systemClock.now() + catchUpMs);
      if (bug === 'stale-node-wins' && available.length === 1) this.#log.splice(lag.length);
    }
    return Promise.resolve();
  }

  workload(calls: object): SetWorkload {
    return new SetWorkload(calls as SetWorkloadOptions, { ids: new IdSequence() });
  }

  send(request: object, { node }: CallContext): Promise<ClientResponse> {
    const { op, value } = request as { readonly op: string; readonly value?: number };
    this.requests.push(op);
    const response = this.#options.intercept?.(op, node, this) ?? this.#respond(op, node, value);
    if (response === 'hang') return new Promise(() => undefined);
    return hold(this.#options.getLatencyMs?.(node, this, op) ?? 0, undefined).then(() => ({
      id: 0,
      ...response,
    }));
  }

  #respond(op: string, node: string, id: number | undefined): Response {
    const {
      features = ['repeatable-read'],
      bug,
      hasProxy = false,
      isQueue = false,
      readsCopies = false,
    } = this.#options;
    const succeed = (value?: unknown): Response => ({ type: 'ok', value });
    if (op === 'setup') return { type: 'ok', ...(features.length > 0 && { features }) };
    if (op === 'read-copy' && !readsCopies) return { type: 'unsupported' };
    const acceptsWrites = hasProxy || node === this.primary;
    if (bug === 'split-brain' && op === 'add') {
      const receiver = node !== this.#isolatedPrimary && acceptsWrites ? this.primary : node;
      if (receiver === this.#isolatedPrimary) return succeed();
    }
    const available = this.#listAvailable();
    if (!available.includes(node)) return { type: 'fail', error: 'unavailable' };
    if (op === 'primary') return succeed(this.primary);
    if (op === 'read-copy') {
      const { length, until = 0 } = this.#lags.get(node) ?? {};
      return succeed(this.#log.slice(0, systemClock.now() < until ? length : undefined));
    }
    if (!available.includes(this.primary)) return { type: 'fail', error: 'no primary' };
    if (op === 'read') return succeed(isQueue ? this.#log.splice(0) : [...this.#log]);
    return acceptsWrites ? succeed(this.#log.push(id)) : { type: 'fail', error: 'read-only' };
  }

  /** Lists the nodes that run and can reach another one. */
  #listAvailable(): readonly string[] {
    const { targets } = layout;
    const faults = [...this.#active.values()];
    const down = faults.flatMap((fault) => ('node' in fault ? fault.node.split(',') : []));
    const cuts = faults.flatMap((fault) => (fault.kind === 'cut' ? fault.links : []));
    const reaches = (node: string, peer: string): boolean =>
      peer !== node && !cuts.some(({ from, to }) => from === node && to === peer);
    return targets.filter(
      (node) => !down.includes(node) && targets.some((peer) => reaches(node, peer)),
    );
  }
}
