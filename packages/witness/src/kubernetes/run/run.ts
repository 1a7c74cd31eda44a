// One run of an operator. Identifies the callers, and tracks the faults that outlast a single request.
import type { Clock } from '@corral/kit';
import { fixedPortsOf } from '../../machine/processes.js';
import type { FailureKind } from '../../names/seen.js';
import { letterOf } from '../../run/clients.js';
import type { Client, Connection } from '../../run/clients.js';
import type { Asker, Entry } from '../../run/entry.js';
import { Run, outageMs } from '../../run/run.js';
import type { RunOptions, Verdict } from '../../run/run.js';
import type { WatchEvent } from '../names/events.js';
import { keysOf, phraseOf, sayObject, sortOf } from '../names/requests.js';
import type { Asked } from '../names/requests.js';
import { mayBeTest, unknownProgram } from '../names/seen.js';
import type { Caller, Facts, KubernetesSeen } from '../names/seen.js';
import { staleMs } from '../names/times.js';
import { Pauses } from './pauses.js';
import type { Pause } from './pauses.js';
import { Senders } from './senders.js';
import type { Look, Origin } from './senders.js';

/**
 * How often to scan for the operator's listening ports. One scan is not enough, because a manager
 * opens its ports while it starts.
 */
const portsEveryMs = 250;
const kubectl = /(^|\/)(kubectl|curl)$/;

export type KubernetesRunOptions = RunOptions & {
  /** Returns true for the test's requests, which are exempt from faults. */
  readonly spares?: ((request: Facts) => boolean) | undefined;
  /** Inspects the test's process to find out what the test is doing. */
  readonly look?: Look | undefined;
  readonly pause?: Pause | undefined;
};

/** A request, with everything that injecting a fault into it may require. */
export type Question = Asker & {
  readonly asked: Asked;
  readonly user: string | undefined;
  readonly agent: string;
  /** Whether the request arrived at the direct, fault-free port. */
  readonly isDirect: boolean;
  readonly isConditional: boolean;
  /** Modifies the request's object as another user, to cause a conflict. */
  readonly changeObject: () => Promise<unknown>;
};

export class KubernetesRun extends Run {
  /** Whether the test has used the direct, fault-free port. */
  usesDirect = false;
  /** Whether the test has sent requests to the same port as the operator. */
  hasTestBeside = false;
  /** The ports that the operator listens on, except for ephemeral ones. Only runs without a fault scan for them. */
  readonly fixedPorts = new Set<number>();
  readonly #spares: (request: Facts) => boolean;
  readonly #senders: Senders | undefined;
  readonly #pauses: Pauses;
  readonly #origins = new WeakMap<Question, Origin>();
  readonly #letters = new Map<string, string>();
  /** For each resource, a promise that resolves when its watch events may flow again. */
  readonly #stale = new Map<string, Promise<unknown>>();
  /** For each resource, the oldest version from which a watch may start. */
  readonly #expired = new Map<string, bigint>();
  /**
   * Resources that the operator may be caching. A list counts too, because the operator may act on
   * it before its watch starts.
   */
  readonly #cached = new Set<string>();
  #awayUntil = -Infinity;
  #portsDueAt: number;

  constructor(clock: Clock, run: KubernetesRunOptions = {}) {
    super(clock, kubectl, run);
    const { spares, look, pause, failure, isNoted = true } = run;
    this.#spares = (facts) => facts.sender === 'test' || spares?.(facts) === true;
    this.#senders = look && new Senders(clock, look);
    const view = { seen: this.seen as unknown as KubernetesSeen[], now: () => this.elapsedMs };
    this.#pauses = new Pauses(clock, view, { pause, hasFault: failure !== undefined });
    this.#portsDueAt = isNoted && failure === undefined ? 0 : Infinity;
  }

  /**
   * Identifies the request's sender, and may hold the request if it is the test's. Call this before
   * `interceptRequest`.
   */
  async admit(question: Question): Promise<void> {
    if (this.isIdle) return;
    const { asked, connection, isDirect } = question;
    const caller = this.#callerOf(question, connection);
    if (this.#senders !== undefined && mayBeTest(caller) && !caller.agent.startsWith('kubectl')) {
      const origin = await this.#senders.originOf(asked);
      this.#origins.set(question, isDirect ? { ...origin, sender: 'test' } : origin);
    }
    const facts = this.#factsOf(question, '');
    if (!isDirect && !this.#spares(facts)) return;
    const released = this.#pauses.before(facts, sortOf(asked) === 'write');
    await (facts.sender === 'test' ? this.#senders?.whileHeld(asked.verb, released) : released);
  }

  override givenUp(entry: Entry): void {
    super.givenUp(entry);
    // This is called again when the connection of a held request closes, so keep the first end time.
    if (!('endedAt' in entry)) Object.assign(entry, { endedAt: this.elapsedMs });
  }

  override get isIdle(): boolean {
    return super.isIdle && this.clock.now() >= this.#awayUntil;
  }

  /**
   * Records a request and decides on its fault. The test's reads get no entry, because they are
   * only polling and explain nothing.
   */
  ask(question: Question): [entry?: Entry, verdict?: Verdict] {
    const { asked, isDirect } = question;
    const { verb, resource, subresource = '' } = asked;
    const facts = this.#factsOf(question, `${verb} ${resource}/${subresource}`);
    const isSpared = isDirect || this.#spares(facts);
    this.usesDirect ||= isDirect;
    this.hasTestBeside ||= isSpared && !isDirect;
    const sort = sortOf(asked);
    if (isSpared && sort !== 'write') return [];
    if (verb === 'list' || verb === 'watch') this.#cached.add(resource);
    const client = this.#clientOf(question, facts);
    this.#notePorts(client);
    const request = { phrase: phraseOf(asked), keys: keysOf(asked), sort, isSpared };
    return this.pass({ ...request, asker: question, client, facts });
  }

  /**
   * Records an event of the watch that `call` started, just before it reaches the operator, and
   * decides on its fault.
   */
  tell(
    question: Question,
    { type, name, namespace }: WatchEvent,
  ): [entry?: Entry, verdict?: Verdict] {
    const { asked } = question;
    if (name === undefined || !['ADDED', 'MODIFIED', 'DELETED'].includes(type)) return [];
    const phrase = phraseOf(asked).say(`: ${type.toLowerCase()} `);
    sayObject(phrase, name, asked.namespace === undefined ? namespace : undefined);
    // Omit the phase, which dates from the start of the watch and not from this event.
    const { phase: _, ...facts } = this.#factsOf(question, `${type} ${asked.resource}`);
    const client = this.#clientOf(question, facts);
    const keys = keysOf({ resource: asked.resource, namespace, name });
    return this.pass({ phrase, keys, sort: 'event', asker: question, client, facts });
  }

  /** Holds back the resource's watch events until `staleMs` after `pendingResponse` has settled. */
  makeStale(resource: string, answered: Promise<unknown>): void {
    const late = (): Promise<void> => this.clock.sleep(staleMs);
    this.#stale.set(resource, answered.then(late, late));
  }

  /** Resolves when the resource's watch events may be forwarded. */
  async caughtUp(resource: string): Promise<void> {
    await this.#stale.get(resource);
  }

  /** Simulates that the server has discarded the history before this event. */
  expire(resource: string, { resourceVersion = '' }: WatchEvent): void {
    if (/^\d+$/.test(resourceVersion)) this.#expired.set(resource, BigInt(resourceVersion));
  }

  /** If the watch wants to resume from a discarded version, returns the oldest version that is still available. */
  oldestBehind({ resource, query }: Asked): bigint | undefined {
    const from = query.get('resourceVersion') ?? '';
    if (!/^[1-9]\d*$/.test(from) || query.get('sendInitialEvents') === 'true') return undefined;
    const oldest = this.#expired.get(resource) ?? 0n;
    return BigInt(from) < oldest ? oldest : undefined;
  }

  protected lasting(): FailureKind | undefined {
    return this.clock.now() < this.#awayUntil ? 'restarted' : undefined;
  }

  protected needs(kind: FailureKind, { sort }: Entry, { asked }: Question): string | undefined {
    if (kind === 'conflict') {
      const isOfOne = sort === 'write' && asked.name !== undefined;
      return isOfOne ? undefined : 'a write to a named object';
    }
    if (kind === 'stale-cache') {
      if (sort !== 'write') return 'a write';
      const { resource } = asked;
      return this.#cached.has(resource) ? undefined : `a client that lists or watches ${resource}`;
    }
    if (['restarted', 'overtaken', 'killed-before', 'killed-after'].includes(kind))
      return undefined;
    const isOfEvent = kind === 'watch-ended' || kind === 'watch-expired';
    if (isOfEvent === (sort === 'event')) return undefined;
    return isOfEvent ? 'a watch event' : 'a request, not a watch event';
  }

  protected prepare(kind: FailureKind, _: Entry, question: Question): Promise<unknown> | undefined {
    if (kind === 'restarted' && this.lasting() === undefined) {
      this.#awayUntil = this.clock.now() + outageMs;
    }
    return kind === 'conflict' ? question.changeObject() : undefined;
  }

  protected isSettledLater(): boolean {
    return false;
  }

  #factsOf(question: Question, kind: string): Facts {
    const { asked, connection, isConditional } = question;
    const { verb, resource, name } = asked;
    const caller = this.#callerOf(question, connection);
    const isOfOne = name !== undefined;
    const origin = this.#origins.get(question);
    return { caller, ...origin, verb, resource, class: kind, isOfOne, isConditional };
  }

  #notePorts({ pid }: Client): void {
    if (pid === undefined || this.elapsedMs < this.#portsDueAt) return;
    this.#portsDueAt = this.elapsedMs + portsEveryMs;
    for (const port of fixedPortsOf(pid)) this.fixedPorts.add(port);
  }

  #callerOf({ user, agent, isDirect }: Question, connection: Connection): Caller {
    // Skip the process lookup, which takes milliseconds and is not needed for the direct port.
    if (isDirect) return { name: 'the test', program: '', agent, isTest: true };
    const { program = unknownProgram, isTest = false } = this.clientOf(connection) ?? {};
    const words = [
      program,
      user && `as ${user}`,
      agent !== program && agent && `(${agent})`,
      isTest && "in the test's process",
    ];
    return { name: words.filter(Boolean).join(' '), program, agent, isTest };
  }

  /** Assigns letters by caller and not by connection, because an HTTP/1.1 client has many connections. */
  #clientOf({ connection, isDirect }: Question, { caller, sender }: Facts): Client {
    const name = sender === 'test' ? 'the test' : caller.name;
    const letter = this.#letters.get(name) ?? letterOf(this.#letters.size);
    this.#letters.set(name, letter);
    return { ...(isDirect ? undefined : this.clientOf(connection)), letter };
  }
}
