// Identifies who sent a request when the test and the operator share a process and a client.
// Nothing on the wire tells them apart. But the sender blocks on the response, so while the request
// is held, the test's stack traces show whether the test sent it.
import type { Clock } from '@corral/kit';
import type { Asked, Verb } from '../names/requests.js';
import type { Facts, Phase } from '../names/seen.js';

/**
 * Samples what the test's own code is doing, at some moment after the call. Resolves to undefined
 * if that cannot be determined right now.
 */
export type Look = () => Promise<Activity | undefined>;

type Activity = {
  readonly phase: Phase;
  /** The function names on each of the test's threads, innermost first. */
  readonly stacks: readonly (readonly string[])[];
};

export type Origin = Pick<Facts, 'sender' | 'phase'>;

/**
 * After this many identical reads by the test, further ones are assumed to be its polling. This
 * saves inspections, which pause the process.
 */
const pollsLeast = 3;
/** Polling is still inspected now and then, because the operator may start to read the same object. */
const pollsPerLook = 8;
/** An inspection is repeated because the test may be waiting for a different request that is about to finish. */
const looksMost = 5;
const betweenLooksMs = 20;

const inClientGo = /client-go\/rest\.\(\*Request\)\./;
const inHttp = /^net\/http\.\(\*Client\)\.do$/;
/** Maps the prefix of a client method's name to its API verb. */
const methods: readonly (readonly [RegExp, Verb])[] = [
  [/^get/i, 'get'],
  [/^list/i, 'list'],
  [/^watch/i, 'watch'],
  [/^(create|evict|bind)/i, 'create'],
  [/^update/i, 'update'],
  [/^(patch|apply)/i, 'patch'],
  [/^delete/i, 'delete'],
];

export class Senders {
  readonly #clock: Clock;
  readonly #look: Look;
  /** For each target, how often the test has read it, or -Infinity once the operator has read it. */
  readonly #polls = new Map<string, number>();
  /** The number of requests received for each verb. */
  readonly #arrived = new Map<Verb, number>();
  /** The test's requests that are waiting for a pause to end. */
  readonly #held = new Set<{ readonly verb: Verb }>();
  #testVerb: Verb | undefined;

  constructor(clock: Clock, look: Look) {
    this.#clock = clock;
    this.#look = look;
  }

  /**
   * Identifies the sender. The caller must hold the request until this resolves. An ambiguous
   * request is attributed to the test, which at worst skips a fault.
   */
  async originOf(asked: Asked): Promise<Origin> {
    const { verb, path, query } = asked;
    const target = `${verb} ${path}?${query.toString()}`;
    const isRead = verb === 'get' || verb === 'list';
    const polls = this.#polls.get(target) ?? 0;
    this.#arrived.set(verb, (this.#arrived.get(verb) ?? 0) + 1);
    const isPoll =
      isRead && polls >= pollsLeast && polls % pollsPerLook !== 0 && this.#held.size === 0;
    const origin: Origin = isPoll ? { sender: 'test' } : await this.#inspect(verb, isRead);
    if (origin.sender === 'test') this.#testVerb = verb;
    if (isRead && origin.sender !== undefined) {
      this.#polls.set(target, origin.sender === 'test' ? polls + 1 : -Infinity);
    }
    return origin;
  }

  /**
   * Marks a request of the test as held until `released` resolves. The thread that waits for it
   * cannot have sent the requests that arrive in the meantime.
   */
  async whileHeld(verb: Verb, released: Promise<void>): Promise<void> {
    const request = { verb };
    this.#held.add(request);
    await released;
    this.#held.delete(request);
  }

  async #inspect(verb: Verb, isRead: boolean): Promise<Origin> {
    const held = [...this.#held];
    for (let looks = 1; ; looks += 1) {
      const arrived = this.#arrived.get(verb);
      const mayBeOther = looks === 1 && this.#testVerb === verb;
      const activity = await this.#look();
      if (activity === undefined) return {};
      const { phase, stacks } = activity;
      const awaited = stacks.map(awaitedIn);
      for (const one of held) {
        const at = awaited.indexOf(awaited.includes(one.verb) ? one.verb : 'any');
        if (at !== -1) awaited.splice(at, 1);
      }
      const isSame = awaited.includes(verb);
      // Tests rarely watch, whereas managers start their watches while the test sends its first
      // requests.
      const mayBeSame = awaited.includes('any') && verb !== 'watch';
      if (!isSame && !mayBeSame) return { sender: 'operator', phase };
      // If the stack shows no verb, release reads first, so that the test can make progress.
      const isClear = isSame ? !mayBeOther && arrived === this.#arrived.get(verb) : isRead;
      if (isClear || looks === looksMost) return { sender: 'test', phase };
      if (!isSame) await this.#clock.sleep(betweenLooksMs);
    }
  }
}

/**
 * Returns the verb of the request that this thread is waiting for, `any` if the verb is unknown, or
 * undefined if there is none.
 */
function awaitedIn(stack: readonly string[]): Verb | 'any' | undefined {
  const at = stack.findLastIndex((name) => inClientGo.test(name));
  if (at === -1) return stack.some((name) => inHttp.test(name)) ? 'any' : undefined;
  const caller = stack[at + 1] ?? '';
  if (caller.includes('client-go/discovery.')) return undefined;
  const method = caller.slice(caller.lastIndexOf('.') + 1);
  return methods.find(([name]) => name.test(method))?.[1] ?? 'any';
}
