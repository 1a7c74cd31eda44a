// One run of an operator. Identifies the callers, and tracks the faults that outlast a single request.
import type { Clock } from '@corral/kit';
import { findFixedPorts } from '../../host/processes.js';
import type { RequestFaultKind } from '../../requests/types.js';
import { indexToLetters } from '../../injection/client-registry.js';
import type { Client, Connection } from '../../injection/client-registry.js';
import type { RequestSource, RequestEntry } from '../../injection/request-entry.js';
import { Run, outageMs } from '../../injection/run.js';
import type { RunOptions, FaultAction } from '../../injection/run.js';
import type { WatchEvent } from '../requests/watch-events.js';
import {
  getObjectKeys,
  labelRequest,
  appendObject,
  getRequestType,
} from '../requests/api-request.js';
import type { ApiRequest } from '../requests/api-request.js';
import { mayBeTest, unknownProgram } from '../requests/request-record.js';
import type { Caller, RequestInfo, KubernetesRequestRecord } from '../requests/request-record.js';
import { isInformerRequest, staleMs } from '../requests/timeline.js';
import { DirectCalls } from './direct-calls.js';
import { waitUntilIdle } from './idle-operator.js';
import { TestPauser } from './test-pauser.js';
import type { Pause, RunView } from './test-pauser.js';
import { SenderDetector } from './sender-detector.js';
import type { InspectTest, RequestOrigin } from './sender-detector.js';

/**
 * The minimum time between two scans for the ports that the operator listens on. One scan is not enough,
 * because the operator opens its ports one by one during startup.
 */
const portScanIntervalMs = 250;
/** A scan blocks the proxy, so the pause after it is at least this many times as long as the scan. */
const portScanPauseFactor = 10;
const cliToolPattern = /(^|\/)(kubectl|curl)$/;

export type KubernetesRunOptions = RunOptions & {
  /** Returns true for the test's requests, which are exempt from faults. */
  readonly spares?: ((request: RequestInfo) => boolean) | undefined;
  /** Inspects the test's process to find out what the test is doing. */
  readonly look?: InspectTest | undefined;
  readonly pause?: Pause | undefined;
};

/** The options that can change from one test to the next in the same process. */
export type TestOptions = Pick<KubernetesRunOptions, 'failure' | 'vocabulary' | 'spares' | 'pause'>;

export type ApiCall = RequestSource & {
  readonly apiRequest: ApiRequest;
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
  sharesPortWithTest = false;
  /** The ports that the operator listens on, except for ephemeral ones. Only runs without a fault scan for them. */
  readonly fixedPorts = new Set<number>();
  readonly directCalls = new DirectCalls({
    requests: this.requests as unknown as KubernetesRequestRecord[],
    getCallToSettle: () => this.#pauser.callToSettle,
  });
  readonly #inspectTest: InspectTest | undefined;
  #isTestRequest: KubernetesRunOptions['spares'];
  #senderDetector: SenderDetector | undefined;
  #pauser: TestPauser;
  readonly #origins = new WeakMap<ApiCall, RequestOrigin>();
  readonly #lettersByCaller = new Map<string, string>();
  /** For each resource, a promise that resolves when its watch events may flow again. */
  readonly #staleUntil = new Map<string, Promise<unknown>>();
  /** For each resource, the oldest version from which a watch may start. */
  readonly #oldestVersions = new Map<string, bigint>();
  /**
   * Resources that the operator has listed or watched, and so may be caching. A list is enough,
   * because the operator may act on the result before its watch starts.
   */
  readonly #cachedResources = new Set<string>();
  #restartEndsAt = -Infinity;
  #nextPortScanAt: number;

  constructor(clock: Clock, options: KubernetesRunOptions = {}) {
    super(clock, cliToolPattern, options);
    const { spares, look: inspectTest, failure: fault, isNoted: isRecording = true } = options;
    this.#inspectTest = inspectTest;
    this.#isTestRequest = spares;
    this.#senderDetector = inspectTest && new SenderDetector(clock, inspectTest);
    this.#pauser = this.#createPauser(options);
    this.#nextPortScanAt = isRecording && fault === undefined ? 0 : Infinity;
  }

  /**
   * Starts to record the next test of the same process. The operator keeps its connections and its informers. Their
   * lists and watches are recorded again, so that later requests get the same numbers as in a new process.
   */
  startTest(options: TestOptions): void {
    const { requests } = this.#view;
    const watches = requests.filter(
      ({ sort, endedAt }) => sort === 'watch' && endedAt === undefined,
    );
    const lists = requests.filter(
      (request) =>
        request.verb === 'list' &&
        request.failure === undefined &&
        watches.some(({ resource }) => resource === request.resource) &&
        isInformerRequest(request, requests),
    );
    for (const list of lists) Object.assign(list, { endedAt: 0 });
    const carriedOver = [...lists, ...watches].map((request) =>
      Object.assign(request, { isCarriedOver: true, phase: 'set-up' }),
    );
    this.startOver(options, carriedOver as unknown as RequestEntry[]);
    this.#isTestRequest = options.spares;
    this.#senderDetector = this.#inspectTest && new SenderDetector(this.clock, this.#inspectTest);
    this.#pauser = this.#createPauser(options);
    this.#nextPortScanAt = options.failure === undefined ? 0 : Infinity;
  }

  /** Waits until the operator is ready for another test. Returns false if it has not recovered from the fault. */
  async waitUntilIdle(): Promise<boolean> {
    await this.clock.sleep(Math.max(0, this.#restartEndsAt - this.clock.now()));
    return waitUntilIdle(this.clock, this.#view);
  }

  /**
   * Identifies the request's sender. If the test sent it, may also delay it until the operator is
   * idle. Call this before `interceptRequest`.
   */
  async admit(call: ApiCall): Promise<void> {
    if (this.isIdle) return;
    const { apiRequest, connection, isDirect } = call;
    const caller = this.#identifyCaller(call, connection);
    const directOrigin =
      mayBeTest(caller) && !isDirect ? this.directCalls.attribute(apiRequest) : undefined;
    if (
      this.#senderDetector !== undefined &&
      mayBeTest(caller) &&
      !caller.agent.startsWith('kubectl')
    ) {
      const origin = await this.#senderDetector.detectOrigin(apiRequest, caller.agent);
      const { isSenderUnconfirmed: _, ...confirmedOrigin } = origin;
      this.#origins.set(call, isDirect ? { ...confirmedOrigin, sender: 'test' } : origin);
    }
    if (directOrigin) this.#origins.set(call, { ...this.#origins.get(call), ...directOrigin });
    const info = this.#buildRequestInfo(call, '');
    if (!isDirect && !this.#isExempt(info)) return;
    const released = this.#pauser.waitBefore(info, getRequestType(apiRequest) === 'write');
    if (info.sender !== 'test' || this.#senderDetector === undefined) return released;
    const isSenderGuessed = await this.#senderDetector.trackHeld(
      apiRequest.verb,
      released,
      info.isSenderUnconfirmed,
    );
    if (isSenderGuessed && !isDirect)
      this.#origins.set(call, { ...this.#origins.get(call), isSenderGuessed });
  }

  override onAbandoned(entry: RequestEntry): void {
    super.onAbandoned(entry);
    // For a delayed request, `onAbandoned` is called again when its connection closes. Keep the first end time.
    if (!('endedAt' in entry)) Object.assign(entry, { endedAt: this.elapsedMs });
  }

  override get isIdle(): boolean {
    return super.isIdle && this.clock.now() >= this.#restartEndsAt;
  }

  /**
   * Records a request and decides whether to inject a fault. Reads by the test are not recorded,
   * because they are only polling and would clutter the report. A read whose sender was guessed is recorded.
   */
  interceptRequest(call: ApiCall): [entry?: RequestEntry, action?: FaultAction] {
    const { apiRequest, isDirect } = call;
    const { verb, resource, subresource = '' } = apiRequest;
    const info = this.#buildRequestInfo(call, `${verb} ${resource}/${subresource}`);
    const isExempt = isDirect || this.#isExempt(info);
    this.usesDirect ||= isDirect;
    this.sharesPortWithTest ||= isExempt && !isDirect;
    const sort = getRequestType(apiRequest);
    if (isExempt && sort !== 'write' && info.isSenderGuessed !== true) return [];
    if (verb === 'list' || verb === 'watch') this.#cachedResources.add(resource);
    const client = this.#identifyClient(call, info);
    this.#scanPorts(client);
    const request = {
      label: labelRequest(apiRequest),
      keys: getObjectKeys(apiRequest),
      sort,
      isSpared: isExempt,
    };
    return this.intercept({ ...request, source: call, client, extraFields: info });
  }

  /**
   * Records a watch event just before it reaches the operator, and decides whether to inject a
   * fault. `call` is the request that started the watch.
   */
  interceptEvent(
    call: ApiCall,
    { type, name, namespace }: WatchEvent,
  ): [entry?: RequestEntry, action?: FaultAction] {
    const { apiRequest } = call;
    if (name === undefined || !['ADDED', 'MODIFIED', 'DELETED'].includes(type)) return [];
    const label = labelRequest(apiRequest).append(`: ${type.toLowerCase()} `);
    appendObject(label, name, apiRequest.namespace === undefined ? namespace : undefined);
    // Omit the phase, which dates from the start of the watch and not from this event.
    const { phase: _, ...info } = this.#buildRequestInfo(call, `${type} ${apiRequest.resource}`);
    const client = this.#identifyClient(call, info);
    const keys = getObjectKeys({ resource: apiRequest.resource, namespace, name });
    return this.intercept({ label, keys, sort: 'event', source: call, client, extraFields: info });
  }

  /** Holds back the resource's watch events until `staleMs` after `pendingResponse` has settled. */
  makeStale(resource: string, pendingResponse: Promise<unknown>): void {
    const delay = (): Promise<void> => this.clock.sleep(staleMs);
    this.#staleUntil.set(resource, pendingResponse.then(delay, delay));
  }

  async waitUntilFresh(resource: string): Promise<void> {
    await this.#staleUntil.get(resource);
  }

  /** Simulates that the server has discarded the history before this event. */
  expire(resource: string, { resourceVersion = '' }: WatchEvent): void {
    if (/^\d+$/.test(resourceVersion)) this.#oldestVersions.set(resource, BigInt(resourceVersion));
  }

  /**
   * If the watch starts from an expired resource version, returns the oldest version that is still available.
   * Otherwise returns undefined.
   */
  findOldestVersionIfExpired({ resource, query }: ApiRequest): bigint | undefined {
    const startVersion = query.get('resourceVersion') ?? '';
    if (!/^[1-9]\d*$/.test(startVersion) || query.get('sendInitialEvents') === 'true')
      return undefined;
    const oldest = this.#oldestVersions.get(resource) ?? 0n;
    return BigInt(startVersion) < oldest ? oldest : undefined;
  }

  protected getOngoingFault(): RequestFaultKind | undefined {
    return this.clock.now() < this.#restartEndsAt ? 'restarted' : undefined;
  }

  protected findMissingPrecondition(
    kind: RequestFaultKind,
    { sort }: RequestEntry,
    { apiRequest }: ApiCall,
  ): string | undefined {
    if (kind === 'conflict') {
      const isSingleObject = sort === 'write' && apiRequest.name !== undefined;
      return isSingleObject ? undefined : 'a write to a named object';
    }
    if (kind === 'stale-cache') {
      if (sort !== 'write') return 'a write';
      const { resource } = apiRequest;
      return this.#cachedResources.has(resource)
        ? undefined
        : `a client that lists or watches ${resource}`;
    }
    if (['restarted', 'overtaken', 'killed-before', 'killed-after'].includes(kind))
      return undefined;
    const isEventFault = kind === 'watch-ended' || kind === 'watch-expired';
    if (isEventFault === (sort === 'event')) return undefined;
    return isEventFault ? 'a watch event' : 'a request, not a watch event';
  }

  protected startFault(
    kind: RequestFaultKind,
    _: RequestEntry,
    call: ApiCall,
  ): Promise<unknown> | undefined {
    if (kind === 'restarted' && this.getOngoingFault() === undefined) {
      this.#restartEndsAt = this.clock.now() + outageMs;
    }
    return kind === 'conflict' ? call.changeObject() : undefined;
  }

  protected settlesLater(): boolean {
    return false;
  }

  get #view(): RunView {
    const requests = this.requests as unknown as KubernetesRequestRecord[];
    return { requests, now: () => this.elapsedMs };
  }

  #createPauser({ pause, failure: fault }: TestOptions): TestPauser {
    return new TestPauser(this.clock, this.#view, {
      pause,
      hasFault: fault !== undefined,
      senderDetector: this.#senderDetector,
    });
  }

  #isExempt(info: RequestInfo): boolean {
    return info.sender === 'test' || this.#isTestRequest?.(info) === true;
  }

  #buildRequestInfo(call: ApiCall, requestClass: string): RequestInfo {
    const { apiRequest, connection, isConditional } = call;
    const { verb, resource, name } = apiRequest;
    const caller = this.#identifyCaller(call, connection);
    const isSingleObject = name !== undefined;
    const origin = this.#origins.get(call);
    return {
      caller,
      ...origin,
      verb,
      resource,
      class: requestClass,
      isOfOne: isSingleObject,
      isConditional,
    };
  }

  #scanPorts({ pid }: Client): void {
    if (pid === undefined || this.elapsedMs < this.#nextPortScanAt) return;
    const startedAt = this.elapsedMs;
    for (const port of findFixedPorts(pid)) this.fixedPorts.add(port);
    const pauseMs = (this.elapsedMs - startedAt) * portScanPauseFactor;
    this.#nextPortScanAt = this.elapsedMs + Math.max(portScanIntervalMs, pauseMs);
  }

  #identifyCaller({ user, agent, isDirect }: ApiCall, connection: Connection): Caller {
    // Skip the process lookup, which blocks the proxy and is not needed for the direct port.
    if (isDirect) return { name: 'the test', program: '', agent, isTest: true };
    const { program = unknownProgram, isTest = false } = this.clientOf(connection) ?? {};
    const nameParts = [
      program,
      user && `as ${user}`,
      agent !== program && agent && `(${agent})`,
      isTest && "in the test's process",
    ];
    return { name: nameParts.filter(Boolean).join(' '), program, agent, isTest };
  }

  /**
   * Returns the request's client, with the letter that serves as its ID. Letters are assigned per caller and
   * not per connection, because an HTTP/1.1 client has many connections.
   */
  #identifyClient({ connection, isDirect }: ApiCall, { caller, sender }: RequestInfo): Client {
    const name = sender === 'test' ? 'the test' : caller.name;
    const letter = this.#lettersByCaller.getOrInsert(
      name,
      indexToLetters(this.#lettersByCaller.size),
    );
    return { ...(isDirect ? undefined : this.clientOf(connection)), letter };
  }
}
