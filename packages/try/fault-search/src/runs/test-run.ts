// One run of a test or command, with its output and its requests.
import { haveCommonKeys } from '@corral/fault-proxy';
import type { KeyRange, RequestFault, ProtocolName, RecordedRequest } from '@corral/fault-proxy';
import type { ObjectChange, Pause } from '@corral/fault-proxy/kubernetes';
import type { Observation } from '@corral/kit';
import type { TestResult } from '../runners/runner.js';

/** One line of a run's output, without color codes. `at` is its wall-clock time in milliseconds. */
export type OutputLine = { readonly at: number; readonly text: string };

/** A key in etcd. Keys of the v2 API start with `/v2/keys/`, as in recorded requests. */
export type StoredKey = {
  /** The key's bytes as a string with one character per byte, as in a `KeyRange`. */
  readonly key: string;
  /** A hash of the value. */
  readonly digest: string;
  /** The revision of the key's last change. */
  readonly revision: number;
};

/**
 * The contents of etcd at the end of a run. If the test started its own etcd, only the keys that the run wrote
 * are included.
 */
type FinalState = {
  readonly keys: readonly StoredKey[];
  /** The key ranges whose contents are unknown. `reason` says why, and is inserted into a message for the user. */
  readonly gaps: readonly { readonly range: KeyRange; readonly reason: string }[];
};

export type TestRun = {
  readonly protocol: ProtocolName;
  /** The fault to inject in this run (not a test failure). Undefined for a baseline run, which has no fault. */
  readonly failure: RequestFault | undefined;
  /** The start time of the run, as a wall-clock time in milliseconds. */
  readonly from: number;
  /** The exit code. */
  readonly code: number;
  /** Whether the run was killed because it timed out. */
  readonly isHung: boolean;
  readonly lengthMs: number;
  readonly output: readonly OutputLine[];
  /** Every request that passed through the fault proxy, in order of arrival. This is also called the trace. */
  readonly seen: readonly RecordedRequest[];
  /** Whether the test sent requests to the direct endpoint, where no faults are injected. */
  readonly usesDirect?: boolean;
  /** Whether the test started its own server. A parallel run might connect to that server by mistake. */
  readonly hasOwnServer?: boolean;
  /** Whether the test asked for a new server and was given one that earlier runs had used. */
  readonly hasReusedServer?: boolean;
  /** The contents of etcd when the run ended, or why they are unknown. Read them with `observeKeys`. */
  readonly finalState?: Observation<FinalState> | undefined;
  /**
   * The reason why the proxy did not record the messages of a stream, such as a watch, in `seen`. Undefined if
   * all streams were recorded.
   */
  readonly unrecordedStream?: string | undefined;
  /** The changes to the objects in a Kubernetes API server, in order. */
  readonly objectChanges?: Observation<readonly ObjectChange[]>;
  /** The ports that the test's process listened on, and that a parallel run would also need. */
  readonly fixedPorts?: readonly number[];
  /** How Corral paused the test to give its Kubernetes operator time to recover. Undefined if it did not. */
  readonly pause?: Pause | undefined;
  /** Whether Corral delayed the end of the test to give its etcd client time to recover. See `Hold`. */
  readonly isHeld?: boolean;
  /** When a `late-start` fault rejected the first connection, in milliseconds since the run's start. */
  readonly outage?: { readonly from: number };
  /** Set if the test ran in a process that it shared with other runs. See `TestBatch`. */
  readonly batch?: {
    readonly processId: string;
    /** How long it took to start the process, or 0 if it was already running. `lengthMs` does not include this. */
    readonly startupMs: number;
  };
  /** The ID of the test. Undefined if the whole command ran. */
  readonly test?: string | undefined;
  /** The test command, if a wrapper such as `make` started it. */
  readonly command?: readonly string[];
  /** The result according to the test runner. */
  readonly result?: TestResult | undefined;
  /**
   * A passing run of the same test without a fault. Its request names can be compared with those of this run.
   */
  readonly baseline?: TestRun | undefined;
};

export function getOutputLines({ output }: Pick<TestRun, 'output'>): readonly string[] {
  return output.map(({ text }) => text);
}

/** Returns the first request that the run's fault was injected into. */
export function findFaultedRequest({ seen }: TestRun): RecordedRequest | undefined {
  return seen.find(({ failure }) => failure !== undefined);
}

/** Whether the planned fault was injected, as many times as planned. */
export function wasFaultInjected({ failure, seen, outage }: TestRun): boolean {
  if (failure === undefined) return false;
  if (failure.name === '') return outage !== undefined;
  return seen.filter((request) => request.failure === failure.kind).length >= (failure.times ?? 1);
}

/** Whether the client sent the request that the fault targets. */
export function wasTargetSent({ failure: fault, seen: requests }: TestRun): boolean {
  return requests.some(({ name, count }) => name === fault?.name && count === fault.count);
}

/**
 * Explains why the run's fault was not injected. For example, `no-leader` has no effect on the creation of a
 * watch. Returns undefined if the only reason is that the targeted request was never sent.
 */
export function findInjectionProblem(run: TestRun): string | undefined {
  const problem = run.seen.find((request) => request.problem !== undefined)?.problem;
  const noEffect = 'the request was sent, but the fault did not take effect';
  return problem ?? (wasTargetSent(run) ? noEffect : undefined);
}

/** Whether no fault was injected, and no request was delayed in an attempt to inject one. */
export function isFaultFree({ seen: requests, outage }: TestRun): boolean {
  const isUnaffected = ({ failure, problem }: RecordedRequest): boolean =>
    failure === undefined && problem === undefined;
  return outage === undefined && requests.every(isUnaffected);
}

/** Returns the retry of a request: the next identical one from the same client. The test's cleanup does not count. */
export function findRetry(
  original: RecordedRequest,
  { seen: requests, baseline }: TestRun,
): RecordedRequest | undefined {
  const later = requests.filter(({ at }) => at > original.at);
  // If the client has exited, match by command line instead. A script retries by starting a new process, which
  // counts as a different client.
  const hasClientExited =
    original.process !== undefined && later.every(({ client }) => client !== original.client);
  const retry = later.find(
    ({ text, client, process }) =>
      text === original.text &&
      (hasClientExited ? process === original.process : client === original.client),
  );
  if (retry === undefined || baseline === undefined) return retry;
  return isCleanup(retry, original, requests, baseline.seen) ? undefined : retry;
}

/**
 * Whether `request` is part of the test's cleanup, and not a retry of `original`. Two conditions must hold. First,
 * the requests from `request` onward equal the last requests of the baseline run. Second, this run does not send
 * `request` more often than the baseline run does.
 */
function isCleanup(
  request: RecordedRequest,
  original: RecordedRequest,
  requests: readonly RecordedRequest[],
  baselineRequests: readonly RecordedRequest[],
): boolean {
  const countOccurrences = (trace: readonly RecordedRequest[]): number =>
    trace.filter(({ name }) => name === request.name).length;
  const tail = requests.slice(requests.indexOf(request));
  return (
    countOccurrences(requests) <= countOccurrences(baselineRequests) &&
    tail.every(({ name, answer }, i) => {
      const expected = baselineRequests.at(i - tail.length);
      // If `original` changed a key, require that `request` (at index 0) gets the same response as in the
      // baseline run. With a different response, it is probably a retry and not cleanup.
      const isUsualResponse = i > 0 || answer === expected?.answer || !original.wrote?.length;
      return name === expected?.name && isUsualResponse;
    })
  );
}

/** Returns the first request after `delayed` that wrote one of its keys. */
export function findCompetingWrite(
  delayed: RecordedRequest,
  { seen: requests }: TestRun,
): RecordedRequest | undefined {
  const later = requests.slice(requests.indexOf(delayed) + 1);
  return later.find(({ wrote = [] }) => haveCommonKeys(wrote, delayed.keys ?? []));
}
