// The v2 clients. Each sends one request at a time to a randomly chosen member. Every operation is
// recorded for the history checker.
import type { Action, Operation, Outcome, KeyVersion } from '@corral/history-checker';
import type { Prng } from '@corral/kit';
import type { ClientChecker } from '../checkers/client-checker.js';
import type { SimContext, Machine } from '../machine/machine.js';
import { request } from '../network/http.js';
import { toStoreCommand, toOutcome, parseHttpOutcome, toHttpRequest } from './actions.js';
import { roundTrip } from './round-trip.js';

const noResponseOutcomes = { nobody: { kind: 'not-taken' }, lost: { kind: 'unknown' } } as const;

export class Clients {
  readonly operations: Operation[] = [];
  readonly #sim: SimContext;
  readonly #checker: ClientChecker;
  readonly #prng: Prng;
  #pending = 0;
  #valueCount = 0;
  #lastClientId = 0;
  #stopped = false;

  constructor(sim: SimContext, checker: ClientChecker) {
    this.#sim = sim;
    this.#checker = checker;
    this.#prng = sim.prng.fork('clients');
  }

  get pending(): number {
    return this.#pending;
  }

  start(): void {
    const { options, prng } = this.#sim;
    for (let i = 0; i < options.clients; i += 1) this.#runClient(prng.fork(`client ${i}`));
  }

  stop(): void {
    this.#stopped = true;
  }

  /**
   * Retries one write until it succeeds. Returns a function that reports whether the write has been
   * acknowledged.
   */
  probe(): () => boolean {
    let isAcknowledged = false;
    const attempt = (): void => {
      const machine = this.#sim.machines.find(({ serving }) => serving);
      const action = { kind: 'set', value: this.#nextValue() } as const;
      this.#send(0, 'probe', action, machine, (outcome) => {
        isAcknowledged = outcome.kind === 'ok';
        if (!isAcknowledged) this.#sim.schedule(100, attempt);
      });
    };
    attempt();
    return () => isAcknowledged;
  }

  #runClient(prng: Prng): void {
    const { options, machines } = this.#sim;
    let client = this.#nextClientId();
    let machineIndex = prng.below(machines.length);
    /** The latest version of each key that this client has seen. */
    const lastSeen = new Map<string, KeyVersion>();
    const next = (): void => {
      if (this.#stopped) return;
      if (prng.next() < 0.2) machineIndex = prng.below(machines.length);
      const key = `k${prng.below(options.keys)}`;
      const action = this.#chooseAction(prng, lastSeen.get(key));
      this.#send(client, key, action, machines[machineIndex], (outcome) => {
        if (outcome.kind === 'ok' && outcome.node !== undefined) lastSeen.set(key, outcome.node);
        if (outcome.kind === 'unknown') client = this.#nextClientId();
        if (outcome.kind === 'unknown' || outcome.kind === 'not-taken') machineIndex += 1;
        machineIndex %= machines.length;
        this.#sim.schedule(options.thinkMs * 2 * prng.next(), next);
      });
    };
    this.#sim.schedule(options.thinkMs * prng.next(), next);
  }

  #chooseAction(prng: Prng, lastSeen: KeyVersion | undefined): Action {
    const value = this.#nextValue();
    const roll = prng.next();
    if (roll < 0.3) return { kind: 'get', quorum: true };
    if (roll < 0.4) return { kind: 'get', quorum: false };
    if (roll < 0.65) return { kind: 'set', value };
    if (roll < 0.75) return { kind: 'create', value };
    if (roll < 0.8) return { kind: 'update', value };
    if (roll < 0.87) return { kind: 'delete' };
    if (lastSeen === undefined) return { kind: 'set', value };
    const byValue = prng.next() < 0.5;
    const previous = byValue
      ? { value: lastSeen.value }
      : { modifiedIndex: lastSeen.modifiedIndex };
    if (roll < 0.97) return { kind: 'compareAndSwap', value, previous };
    return { kind: 'compareAndDelete', previous };
  }

  #send(
    client: number,
    key: string,
    action: Action,
    machine: Machine | undefined,
    onOutcome: (outcome: Outcome) => void,
  ): void {
    const { loop, options } = this.#sim;
    const invokedAt = loop.now;
    const path = `/1/${key}`;
    const clientName = `client ${client}`;
    const invocation = {
      clientName,
      key: path,
      action,
      observedIndex: this.#checker.observedIndex,
    };
    // Non-quorum reads from one member must not go back in time, unless its `readEpoch` changes.
    // The history checker therefore treats each epoch as a separate node.
    const node = machine === undefined ? 'none' : `${machine.host} ${machine.readEpoch}`;
    this.#pending += 1;
    roundTrip<Outcome>(
      this.#sim,
      machine,
      () => `${clientName} ${action.kind} ${key}${'value' in action ? `=${action.value}` : ''}`,
      ({ app, process }, respond) => {
        if (app === undefined || this.#prng.next() >= options.http) {
          void this.#serve(machine, path, action).then(respond);
          return;
        }
        request(app, process, toHttpRequest(key, action), {
          onEnd: (head, body) => respond(parseHttpOutcome(action, head, body)),
        });
      },
      (result) => {
        const outcome = typeof result === 'string' ? noResponseOutcomes[result] : result;
        this.#pending -= 1;
        this.#checker.checkResponse(invocation, outcome);
        const returnedAt = outcome.kind === 'unknown' ? undefined : loop.now;
        this.operations.push({ client, node, key, action, invokedAt, returnedAt, outcome });
        onOutcome(outcome);
      },
    );
  }

  async #serve(machine: Machine | undefined, path: string, action: Action): Promise<Outcome> {
    const backend = machine?.backend;
    if (backend === undefined) return { kind: 'unknown' };
    if (action.kind !== 'get') return toOutcome(await backend.write(toStoreCommand(path, action)));
    if (action.quorum) {
      const barrier = await backend.readBarrier();
      if (!barrier.ok) return { kind: 'not-taken' };
    }
    const outcome = toOutcome(backend.store.get(path, { recursive: false, sorted: false }));
    // For a read, "key not found" is a valid result.
    if (outcome.kind !== 'refused') return outcome;
    return { kind: 'ok', node: undefined, previous: undefined };
  }

  #nextValue(): string {
    this.#valueCount += 1;
    return `v${this.#valueCount}`;
  }

  #nextClientId(): number {
    this.#lastClientId += 1;
    return this.#lastClientId;
  }
}
