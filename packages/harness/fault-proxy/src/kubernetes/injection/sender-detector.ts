// Determines whether the test or the operator sent a request, when both share a process and a
// client. Their requests look identical. But a sender blocks until it gets its response, so the
// proxy holds the request and checks whether the test's stack traces show it waiting.
import type { Clock } from '@corral/kit';
import type { ApiRequest, Verb } from '../requests/api-request.js';
import type { RequestInfo, Phase } from '../requests/request-record.js';

/**
 * Takes a snapshot of the test's phase and stack traces, no earlier than the time of this call.
 * Resolves to undefined if none can be taken right now.
 */
export type InspectTest = () => Promise<TestActivity | undefined>;

type TestActivity = {
  readonly phase: Phase;
  /** The function names on each of the test's threads, innermost first. */
  readonly stacks: readonly (readonly string[])[];
};

export type RequestOrigin = Pick<
  RequestInfo,
  'sender' | 'isSenderGuessed' | 'isSenderUnconfirmed' | 'phase' | 'reconcileCall'
>;

/**
 * The verb of the request that a thread is waiting for. It is `any` if the verb is unknown, and undefined if
 * the thread is not waiting for a request.
 */
type AwaitedVerb = Verb | 'any' | undefined;

type HeldRequest = { readonly verb: Verb; readonly isPlainHttp: boolean; isSenderGuessed: boolean };

/**
 * Once the test has sent the same read this many times, further identical reads are assumed to be
 * the test polling. This avoids stack inspections, which pause the process.
 */
const pollCountMin = 3;
/** One in this many polls is still inspected, in case the operator has started to read the same object. */
const pollsPerInspection = 8;
/**
 * The maximum number of stack inspections for one request. A single inspection may not be enough, because the
 * test may be waiting for another request that is about to finish.
 */
const inspectionsMax = 5;
const inspectionIntervalMs = 20;

const clientGoFramePattern = /client-go\/rest\.\(\*Request\)\./;
const httpFramePattern = /^net\/http\.\(\*Client\)\.do$/;
/** client-go's default user agent, such as `app.test/v0.0.0 (linux/amd64) kubernetes/$Format`. */
const clientGoAgentPattern = /\(\w+\/\w+\) kubernetes\//;
const verbsByMethodPrefix: readonly (readonly [RegExp, Verb])[] = [
  [/^get/i, 'get'],
  [/^list/i, 'list'],
  [/^watch/i, 'watch'],
  [/^(create|evict|bind)/i, 'create'],
  [/^update/i, 'update'],
  [/^(patch|apply)/i, 'patch'],
  [/^delete/i, 'delete'],
];

export class SenderDetector {
  readonly #clock: Clock;
  readonly #inspectTest: InspectTest;
  /**
   * How often the test has sent each read request, keyed by verb and URL. -Infinity once the
   * operator has sent the same request.
   */
  readonly #pollCounts = new Map<string, number>();
  /** The verb and URL of each request that has been attributed to the test with `isSenderUnconfirmed`. */
  readonly #unconfirmedTargets = new Set<string>();
  readonly #requestCounts = new Map<Verb, number>();
  /** The test's requests that are waiting for a pause to end. */
  readonly #held = new Set<HeldRequest>();
  #pendingDetectionCount = 0;
  #lastTestVerb: Verb | undefined;

  constructor(clock: Clock, inspectTest: InspectTest) {
    this.#clock = clock;
    this.#inspectTest = inspectTest;
  }

  /** Whether the sender of some request is still being identified. */
  get isDetecting(): boolean {
    return this.#pendingDetectionCount > 0;
  }

  /**
   * Determines whether the test or the operator sent a request. The caller must hold the request until this
   * resolves. An ambiguous request is attributed to the test, so that it gets no fault. If that request is then
   * held to pause the test, `verifyHeld` checks the attribution. `agent` is the request's user agent.
   */
  async detectOrigin(apiRequest: ApiRequest, agent = ''): Promise<RequestOrigin> {
    const { verb, path, query } = apiRequest;
    const target = `${verb} ${path}?${query.toString()}`;
    const isRead = verb === 'get' || verb === 'list';
    const pollCount = this.#pollCounts.get(target) ?? 0;
    this.#requestCounts.set(verb, (this.#requestCounts.get(verb) ?? 0) + 1);
    const isPoll =
      pollCount >= pollCountMin && pollCount % pollsPerInspection !== 0 && this.#held.size === 0;
    this.#pendingDetectionCount += 1;
    const origin: RequestOrigin = isPoll
      ? attributeToTest(this.#unconfirmedTargets.has(target))
      : await this.#detectFromStacks(verb, isRead, agent);
    this.#pendingDetectionCount -= 1;
    if (origin.sender === 'test') this.#lastTestVerb = verb;
    if (origin.isSenderUnconfirmed === true) this.#unconfirmedTargets.add(target);
    if (isRead && origin.sender !== undefined) {
      this.#pollCounts.set(target, origin.sender === 'test' ? pollCount + 1 : -Infinity);
    }
    return origin;
  }

  /**
   * Tracks a test request that is held until `released` resolves. One test thread is blocked on it,
   * so that thread is ruled out as the sender of requests that arrive meanwhile. Resolves to
   * true if `verifyHeld` has found that the request may come from the operator.
   */
  async trackHeld(verb: Verb, released: Promise<void>, isPlainHttp = false): Promise<boolean> {
    const request = { verb, isPlainHttp, isSenderGuessed: false };
    this.#held.add(request);
    await released;
    this.#held.delete(request);
    return request.isSenderGuessed;
  }

  /**
   * Checks that a test thread is waiting for each held request. Call this just before releasing the requests.
   * If too few threads are waiting, the operator has sent one of the requests. The stack traces do not show
   * which, so all of them are marked with `isSenderGuessed`.
   */
  async verifyHeld(): Promise<void> {
    // A busy machine can delay one inspection beyond its timeout, so try a second one.
    const activity = (await this.#inspectTest()) ?? (await this.#inspectTest());
    // If both inspections fail, assume that the test is waiting for none of the requests.
    const awaitedVerbs = activity?.stacks.map(findAwaitedVerb) ?? [];
    const held = [...this.#held];
    const blockedCount = awaitedVerbs.length - removeBlockedThreads(awaitedVerbs, held).length;
    for (const request of held) request.isSenderGuessed ||= blockedCount < held.length;
  }

  async #detectFromStacks(verb: Verb, isRead: boolean, agent: string): Promise<RequestOrigin> {
    // A request with client-go's user agent can only come from a thread that has client-go on its stack. So for
    // such a request, ignore the threads that use `net/http` directly, and the held requests of those threads.
    const mayBePlainHttp = !clientGoAgentPattern.test(agent);
    const held = [...this.#held].filter(({ isPlainHttp }) => mayBePlainHttp || !isPlainHttp);
    for (let attempt = 1; ; attempt += 1) {
      const countBefore = this.#requestCounts.get(verb);
      const mayAwaitPrevious = attempt === 1 && this.#lastTestVerb === verb;
      const activity = await this.#inspectTest();
      if (activity === undefined) return {};
      const { phase } = activity;
      const stacks = activity.stacks.filter((stack) => mayBePlainHttp || !isInPlainHttp(stack));
      const awaitedVerbs = removeBlockedThreads(stacks.map(findAwaitedVerb), held);
      const awaitsThisVerb = awaitedVerbs.includes(verb);
      // A thread with an unknown verb is assumed not to be waiting for a watch. Tests rarely watch,
      // and the operator starts its watches just as the test sends its first requests.
      const mayAwaitThisVerb = awaitedVerbs.includes('any') && verb !== 'watch';
      if (!awaitsThisVerb && !mayAwaitThisVerb) return { sender: 'operator', phase };
      // If the stack shows no verb, attribute a read to the test right away, so that the test can
      // make progress. For a write, inspect again.
      const isConclusive = awaitsThisVerb
        ? !mayAwaitPrevious && countBefore === this.#requestCounts.get(verb)
        : isRead;
      if (isConclusive || attempt === inspectionsMax)
        return { ...attributeToTest(!awaitsThisVerb && stacks.some(isInPlainHttp)), phase };
      if (!awaitsThisVerb) await this.#clock.sleep(inspectionIntervalMs);
    }
  }
}

function attributeToTest(isSenderUnconfirmed: boolean): RequestOrigin {
  return { sender: 'test', ...(isSenderUnconfirmed && { isSenderUnconfirmed }) };
}

/**
 * Whether the thread is waiting for an HTTP response without using client-go. The stack of such a thread does
 * not show which server it is waiting for.
 */
function isInPlainHttp(stack: readonly string[]): boolean {
  return (
    stack.some((name) => httpFramePattern.test(name)) &&
    !stack.some((name) => name.includes('client-go/'))
  );
}

/**
 * Returns `awaitedVerbs`, which has one entry per thread, without the threads that are blocked on held
 * requests. Each held request removes at most one thread that could be waiting for it.
 */
function removeBlockedThreads(
  awaitedVerbs: readonly AwaitedVerb[],
  held: readonly HeldRequest[],
): readonly AwaitedVerb[] {
  const remaining = [...awaitedVerbs];
  for (const { verb } of held) {
    const index = remaining.indexOf(remaining.includes(verb) ? verb : 'any');
    if (index !== -1) remaining.splice(index, 1);
  }
  return remaining;
}

function findAwaitedVerb(stack: readonly string[]): AwaitedVerb {
  const index = stack.findLastIndex((name) => clientGoFramePattern.test(name));
  if (index === -1) return stack.some((name) => httpFramePattern.test(name)) ? 'any' : undefined;
  const caller = stack[index + 1] ?? '';
  if (caller.includes('client-go/discovery.')) return undefined;
  const method = caller.slice(caller.lastIndexOf('.') + 1);
  return verbsByMethodPrefix.find(([pattern]) => pattern.test(method))?.[1] ?? 'any';
}
