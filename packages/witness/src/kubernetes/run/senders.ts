// Who sent a request, where test and operator share one process and one client. Nothing on the wire tells them apart,
// but the sender waits for its response: while the request is held, the stacks of the test show whether it is the one.
import type { Clock } from '@corral/kit';
import type { Asked, Verb } from '../names/requests.js';
import type { Facts, Phase } from '../names/seen.js';

/** What the test's own code is doing, at a moment after the call. Undefined where that cannot be known now. */
export type Look = () => Promise<Activity | undefined>;

type Activity = {
  readonly phase: Phase;
  /** The functions of each thread of the test, the innermost first. */
  readonly stacks: readonly (readonly string[])[];
};

export type Origin = Pick<Facts, 'sender' | 'phase'>;

/** After so many equal reads of the test, the next one is taken for its polling: each look pauses the process. */
const pollsLeast = 3;
/** Now and then it is checked all the same, since the operator may begin to read that object. */
const pollsPerLook = 8;
/** The test may be waiting for another request, which is soon over. */
const looksMost = 5;
const betweenLooksMs = 20;

const inClientGo = /client-go\/rest\.\(\*Request\)\./;
const inHttp = /^net\/http\.\(\*Client\)\.do$/;
/** By the beginning of the name of the client's method. */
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
  /** By target: how often the test has read it, or -Infinity once the operator has. */
  readonly #polls = new Map<string, number>();
  /** How many requests of each verb have come. */
  readonly #arrived = new Map<Verb, number>();
  /** Requests of the test that wait for the end of a pause. */
  readonly #held = new Set<{ readonly verb: Verb }>();
  /** Of the test's last request. */
  #testVerb: Verb | undefined;

  constructor(clock: Clock, look: Look) {
    this.#clock = clock;
    this.#look = look;
  }

  /** The request has to be held until this resolves. In doubt it is the test's, which only costs a fault. */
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

  /** The thread that waits for a held request of the test has not sent those that come meanwhile. */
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
      // Tests hardly watch, and managers begin to while the test sends its first requests.
      const mayBeSame = awaited.includes('any') && verb !== 'watch';
      if (!isSame && !mayBeSame) return { sender: 'operator', phase };
      // Reads go first, so that the test gets on where its stack names no verb.
      const isClear = isSame ? !mayBeOther && arrived === this.#arrived.get(verb) : isRead;
      if (isClear || looks === looksMost) return { sender: 'test', phase };
      if (!isSame) await this.#clock.sleep(betweenLooksMs);
    }
  }
}

/** The verb of the request for whose response this thread waits. */
function awaitedIn(stack: readonly string[]): Verb | 'any' | undefined {
  const at = stack.findLastIndex((name) => inClientGo.test(name));
  if (at === -1) return stack.some((name) => inHttp.test(name)) ? 'any' : undefined;
  const caller = stack[at + 1] ?? '';
  if (caller.includes('client-go/discovery.')) return undefined;
  const method = caller.slice(caller.lastIndexOf('.') + 1);
  return methods.find(([name]) => name.test(method))?.[1] ?? 'any';
}
