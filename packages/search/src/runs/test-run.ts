// One run of a test or command, with its output and its requests.
import { haveCommonKeys } from '@corral/witness';
import type { RequestFault, ProtocolName, RecordedRequest } from '@corral/witness';
import type { ObjectChange, Pause } from '@corral/witness/kubernetes';
import type { TestResult } from '../runners/runner.js';

/** `at` is a wall time in milliseconds. The text has no color codes. */
export type OutputLine = { readonly at: number; readonly text: string };

/** A key in etcd. Keys of the v2 API start with `/v2/keys/`, as in recorded requests. */
export type StoredKey = {
  /** One character per byte, as in a `KeyRange`. */
  readonly key: string;
  /** A hash of the value. */
  readonly digest: string;
  /** The revision of the key's last change. */
  readonly revision: number;
};

export type TestRun = {
  readonly protocol: ProtocolName;
  /** The fault that was planned for this run. Undefined for a baseline run. */
  readonly failure: RequestFault | undefined;
  /** The wall time of the run's start, in milliseconds. */
  readonly from: number;
  /** The exit code. */
  readonly code: number;
  /** Whether the run was killed because it timed out. */
  readonly isHung: boolean;
  readonly lengthMs: number;
  readonly output: readonly OutputLine[];
  /** The trace: every request that passed through the fault proxy, in order of arrival. */
  readonly seen: readonly RecordedRequest[];
  /** Whether the test sent requests to the direct endpoint, where no faults are injected. */
  readonly usesDirect?: boolean;
  /** Whether the test started a server, at an address that a parallel run might connect to by mistake. */
  readonly hasOwnServer?: boolean;
  /** Whether the test asked for a new server and was given one that earlier runs had used. */
  readonly hasReusedServer?: boolean;
  /** The contents of etcd when the run ended. Undefined if they could not be read completely. */
  readonly store?: readonly StoredKey[] | undefined;
  /** The changes to the objects in a Kubernetes API server, in order. Undefined if unknown. */
  readonly changes?: readonly ObjectChange[] | undefined;
  /** The ports that the test's process listened on, and that a parallel run would also need. */
  readonly fixedPorts?: readonly number[];
  /** Set if the test was made to wait for its operator. */
  readonly pause?: Pause | undefined;
  /** Whether the test was made to wait for its etcd client. See `Hold`. */
  readonly isHeld?: boolean;
  /** When a `late-start` fault rejected the first connection, in milliseconds since the run's start. */
  readonly outage?: { readonly from: number };
  /** The ID of the test. Undefined if the whole command ran. */
  readonly test?: string | undefined;
  /** The result according to the test runner. */
  readonly result?: TestResult | undefined;
  /** A passing baseline run of the same test, whose requests are named like this run's. */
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

/** Whether no fault was injected, and no request was delayed in an attempt to inject one. */
export function isFaultFree({ seen: requests, outage }: TestRun): boolean {
  const isUnaffected = ({ failure, problem }: RecordedRequest): boolean =>
    failure === undefined && problem === undefined;
  return outage === undefined && requests.every(isUnaffected);
}

/** Returns the next identical request from the same client, unless it is part of the test's cleanup. */
export function findRetry(
  original: RecordedRequest,
  { seen: requests, baseline }: TestRun,
): RecordedRequest | undefined {
  const later = requests.filter(({ at }) => at > original.at);
  // A script retries by starting another process with the same command line, which is a new client.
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

/** Whether the run ends like its baseline from `request` on, and has not sent `request` more often. */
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
      // A different response suggests a retry that has run into the write of its first attempt.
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
