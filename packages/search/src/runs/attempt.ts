// One run of a test or command, with its output and its requests.
import { haveCommonKeys } from '@corral/witness';
import type { RequestFault, ProtocolName, RecordedRequest } from '@corral/witness';
import type { ObjectChange, Pause } from '@corral/witness/kubernetes';
import type { TestResult } from '../runners/runner.js';

/** A line of output. `at` is a wall time in milliseconds; the text is without colours. */
export type Said = { readonly at: number; readonly text: string };

export type Attempt = {
  readonly protocol: ProtocolName;
  readonly failure: RequestFault | undefined;
  /** Wall time of its start, in milliseconds. */
  readonly from: number;
  readonly code: number;
  /** It was ended, since it took too long. */
  readonly isHung: boolean;
  readonly lengthMs: number;
  readonly output: readonly Said[];
  readonly seen: readonly RecordedRequest[];
  /** Requests of the tests themselves go where nothing fails. */
  readonly usesDirect?: boolean;
  /** The test has started a server, at an address that tests of another job might take for theirs. */
  readonly hasOwnServer?: boolean;
  /** The test has started a server, and got one that earlier runs have used. */
  readonly hasReusedServer?: boolean;
  /** What became of the objects in an API server, in order; undefined where that is not known. */
  readonly changes?: readonly ObjectChange[] | undefined;
  /** Ports of the test's process that a second run could not have at the same time. */
  readonly fixedPorts?: readonly number[];
  /** The test was made to wait for the application. */
  readonly pause?: Pause | undefined;
  /** When a fault that hits no request met the first attempt to connect, in milliseconds since the start. */
  readonly outage?: { readonly from: number };
  /** The id of the test; undefined for the whole command. */
  readonly test?: string | undefined;
  /** As the test's runner reports it. */
  readonly result?: TestResult | undefined;
  /** A run of the same test that passed without a fault. Its requests have the same names. */
  readonly baseline?: Attempt | undefined;
};

export function linesOf({ output }: Pick<Attempt, 'output'>): readonly string[] {
  return output.map(({ text }) => text);
}

/** The first request that the run's fault hit. */
export function hitOf({ seen }: Attempt): RecordedRequest | undefined {
  return seen.find(({ failure }) => failure !== undefined);
}

/** The run got the very fault that was asked for, and the test did not bow out by skipping itself. */
export function isReached({ failure, seen, outage, code, result }: Attempt): boolean {
  if (failure === undefined || (code === 0 && (result?.status ?? 'passed') !== 'passed')) {
    return false;
  }
  if (failure.name === '') return outage !== undefined;
  return seen.filter((one) => one.failure === failure.kind).length >= (failure.times ?? 1);
}

/** Nothing was injected, and nothing was held back for a fault that did not come about. */
export function isUntouched({ seen, outage }: Attempt): boolean {
  return outage === undefined && seen.every((one) => (one.failure ?? one.problem) === undefined);
}

/** The first request after `hit` in which its client asks for the same, unless the test sends that one anyway. */
export function retryOf(
  hit: RecordedRequest,
  { seen, baseline }: Attempt,
): RecordedRequest | undefined {
  const later = seen.filter(({ at }) => at > hit.at);
  // A script starts another process of the same words for it, which is another client.
  const isGone = hit.process !== undefined && later.every(({ client }) => client !== hit.client);
  const again = later.find(
    ({ text, client, process }) =>
      text === hit.text && (isGone ? process === hit.process : client === hit.client),
  );
  const isPlanned = again !== undefined && baseline && isCleanUp(again, hit, seen, baseline.seen);
  return isPlanned === true ? undefined : again;
}

/** From this request on the run ends as the baseline does, and it has not sent the request more often. */
function isCleanUp(
  request: RecordedRequest,
  hit: RecordedRequest,
  seen: readonly RecordedRequest[],
  usual: readonly RecordedRequest[],
): boolean {
  const countIn = (run: readonly RecordedRequest[]): number =>
    run.filter(({ name }) => name === request.name).length;
  const end = seen.slice(seen.indexOf(request));
  return (
    countIn(seen) <= countIn(usual) &&
    end.every(({ name, answer }, i) => {
      const other = usual.at(i - end.length);
      // Another response than usual may come from what the first attempt has written.
      return name === other?.name && (i > 0 || answer === other.answer || !hit.wrote?.length);
    })
  );
}

/** The first request after `hit` that has written one of its keys. */
export function cameFirst(hit: RecordedRequest, { seen }: Attempt): RecordedRequest | undefined {
  const later = seen.slice(seen.indexOf(hit) + 1);
  return later.find(({ wrote = [] }) => haveCommonKeys(wrote, hit.keys ?? []));
}
