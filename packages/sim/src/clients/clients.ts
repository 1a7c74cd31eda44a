// The v2 clients. Each sends one request at a time to a randomly chosen member. Every operation is
// recorded for the history checker.
import type { Action, Operation, Outcome, KeyVersion } from '@corral/checker';
import type { Prng } from '@corral/kit';
import type { ClientJudge } from '../judges/client-judge.js';
import type { Cluster, Machine } from '../machine/machine.js';
import { request } from '../network/http.js';
import { commandOf, outcomeOf, outcomeOfAnswer, requestOf } from './actions.js';
import { reach } from './reach.js';

const unanswered = { nobody: { kind: 'not-taken' }, lost: { kind: 'unknown' } } as const;

export class Clients {
  readonly operations: Operation[] = [];
  readonly #world: Cluster;
  readonly #judge: ClientJudge;
  readonly #prng: Prng;
  #pending = 0;
  #values = 0;
  #identities = 0;
  #stopped = false;

  constructor(world: Cluster, judge: ClientJudge) {
    this.#world = world;
    this.#judge = judge;
    this.#prng = world.prng.fork('clients');
  }

  /** The number of requests that are waiting for a response. */
  get pending(): number {
    return this.#pending;
  }

  start(): void {
    const { options, prng } = this.#world;
    for (let i = 0; i < options.clients; i += 1) this.#live(prng.fork(`client ${i}`));
  }

  /** Stops the clients from sending new requests. */
  stop(): void {
    this.#stopped = true;
  }

  /**
   * Retries one write until it succeeds. Returns a function that reports whether the write has been
   * acknowledged.
   */
  probe(): () => boolean {
    let done = false;
    const attempt = (): void => {
      const machine = this.#world.machines.find(({ serving }) => serving);
      const action = { kind: 'set', value: this.#nextValue() } as const;
      this.#ask(0, 'probe', action, machine, (outcome) => {
        done = outcome.kind === 'ok';
        if (!done) this.#world.later(100, attempt);
      });
    };
    attempt();
    return () => done;
  }

  #live(prng: Prng): void {
    const { options, machines } = this.#world;
    let client = this.#nextIdentity();
    let home = prng.below(machines.length);
    /** The latest version of each key that this client has seen. */
    const seen = new Map<string, KeyVersion>();
    const next = (): void => {
      if (this.#stopped) return;
      if (prng.next() < 0.2) home = prng.below(machines.length);
      const key = `k${prng.below(options.keys)}`;
      const action = this.#choose(prng, seen.get(key));
      this.#ask(client, key, action, machines[home], (outcome) => {
        if (outcome.kind === 'ok' && outcome.node !== undefined) seen.set(key, outcome.node);
        if (outcome.kind === 'unknown') client = this.#nextIdentity();
        if (outcome.kind === 'unknown' || outcome.kind === 'not-taken') home += 1;
        home %= machines.length;
        this.#world.later(options.thinkMs * 2 * prng.next(), next);
      });
    };
    this.#world.later(options.thinkMs * prng.next(), next);
  }

  #choose(prng: Prng, seen: KeyVersion | undefined): Action {
    const value = this.#nextValue();
    const draw = prng.next();
    if (draw < 0.3) return { kind: 'get', quorum: true };
    if (draw < 0.4) return { kind: 'get', quorum: false };
    if (draw < 0.65) return { kind: 'set', value };
    if (draw < 0.75) return { kind: 'create', value };
    if (draw < 0.8) return { kind: 'update', value };
    if (draw < 0.87) return { kind: 'delete' };
    if (seen === undefined) return { kind: 'set', value };
    const byValue = prng.next() < 0.5;
    const previous = byValue ? { value: seen.value } : { modifiedIndex: seen.modifiedIndex };
    if (draw < 0.97) return { kind: 'compareAndSwap', value, previous };
    return { kind: 'compareAndDelete', previous };
  }

  #ask(
    client: number,
    key: string,
    action: Action,
    machine: Machine | undefined,
    then: (outcome: Outcome) => void,
  ): void {
    const { loop, options } = this.#world;
    const invokedAt = loop.now;
    const path = `/1/${key}`;
    const who = `client ${client}`;
    const asked = { who, key: path, action, floor: this.#judge.floor };
    // Non-quorum reads from one member never go back in time within a `readEpoch`, so each epoch
    // counts as a separate node.
    const node = machine === undefined ? 'none' : `${machine.host} ${machine.setbacks}`;
    this.#pending += 1;
    reach<Outcome>(
      this.#world,
      machine,
      ({ app, process }, answer) => {
        if (app === undefined || this.#prng.next() >= options.http) {
          void this.#serve(machine, path, action).then(answer);
          return;
        }
        request(app, process, requestOf(key, action), {
          onEnd: (head, body) => answer(outcomeOfAnswer(action, head, body)),
        });
      },
      (answer) => {
        const outcome = typeof answer === 'string' ? unanswered[answer] : answer;
        this.#pending -= 1;
        this.#judge.answered(asked, outcome);
        const returnedAt = outcome.kind === 'unknown' ? undefined : loop.now;
        this.operations.push({ client, node, key, action, invokedAt, returnedAt, outcome });
        then(outcome);
      },
    );
  }

  async #serve(machine: Machine | undefined, path: string, action: Action): Promise<Outcome> {
    const backend = machine?.backend;
    if (backend === undefined) return { kind: 'unknown' };
    if (action.kind !== 'get') return outcomeOf(await backend.write(commandOf(path, action)));
    if (action.quorum) {
      const barrier = await backend.readBarrier();
      if (!barrier.ok) return { kind: 'not-taken' };
    }
    const outcome = outcomeOf(backend.store.get(path, { recursive: false, sorted: false }));
    // For a read, "key not found" is a valid result.
    if (outcome.kind !== 'refused') return outcome;
    return { kind: 'ok', node: undefined, previous: undefined };
  }

  #nextValue(): string {
    this.#values += 1;
    return `v${this.#values}`;
  }

  #nextIdentity(): number {
    this.#identities += 1;
    return this.#identities;
  }
}
