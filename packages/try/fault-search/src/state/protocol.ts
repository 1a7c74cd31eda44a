// What a search needs to know about a protocol, such as etcd's or that of the Kubernetes API.
import type { Remedy } from '@corral/kit';
import type {
  KeyVocabulary,
  ProtocolName,
  RecordedRequest,
  RequestFault,
} from '@corral/fault-proxy';
import type { Rule } from '../classifier/rule.js';
import type { TestRequestFilter } from '../runs/test-environment.js';
import type { TestRun } from '../runs/test-run.js';

export interface Protocol {
  readonly name: ProtocolName;
  /** The command that runs this protocol's tests without faults. */
  readonly run: `corral run${'' | ` ${string}`}`;
  /** Selects the faults to try in a test, based on its passing baseline runs. */
  choose(baselines: readonly TestRun[], vocabulary: KeyVocabulary): FaultSelection;
  /** Creates the error for a command that passed, but sent no request that a fault applies to. */
  unasked(baselines: readonly TestRun[]): Error;
  /**
   * The advice to print if no request arrives at all: a message (`said`) and remedies. If it is undefined, the
   * error from `unasked` is used.
   */
  readonly unreachable?: { readonly said: string; readonly remedies: readonly Remedy[] };
  /** How long tests may run without a request before the search assumes that they connect elsewhere. */
  readonly silenceMs?: number;
  /** The fraction of the time to spend on running new tests without a fault. Default: 1/2. */
  readonly baselineTimeFraction?: number;
  /**
   * Whether runs are so slow that confirming a finding takes minutes. The search then runs tests in batches
   * where it can, prefers quick tests, and confirms findings after its first pass. The test environment must
   * support `RunOptions.onSplit`.
   */
  readonly hasSlowRuns?: boolean;
  /** Explains how to stop tests from listening on a well-known fixed port. */
  adviceOnPort?(port: number): string | undefined;
  /** Returns a key that groups similar requests across tests. Default: `getRequestShape`. */
  shapeOf?(request: RecordedRequest): string;
}

export type FaultSelection = {
  /** One fault for each class of similar requests, the most promising first. */
  readonly cases: readonly RequestFault[];
  /**
   * The faults for the other requests of each class, which `cases` leaves out. They are only tried if time is
   * left.
   */
  readonly similar: readonly RequestFault[];
  /** All faults that reorder concurrent requests (`overtaken`). A flaky test gets only these. */
  readonly races: readonly RequestFault[];
  /** Messages to print for the user before the first fault. */
  readonly said?: readonly string[];
  /** Whether the test sent requests, but none of them could be attributed to an operator. */
  readonly lacksOperator?: boolean;
  /** Identifies the test's own requests, which get no faults. */
  readonly spares?: TestRequestFilter;
  /**
   * Whether a fault affects all clients, as an outage does. Such a fault is worth trying even if the request
   * that triggers it comes from the test code. Default: false.
   */
  readonly affectsAllClients?: (fault: RequestFault) => boolean;
  /** Returns a fault's priority, from 0 (most likely to find a bug) to about 10. Default: its index in `cases`. */
  readonly tierOf?: (fault: RequestFault, request: RecordedRequest | undefined) => number;
  /** The rules, in order of precedence. A failed run that no rule explains is a finding. */
  readonly rules?: readonly Rule[];
  /**
   * Returns a key for the kind of error that a fault causes. A client is assumed to handle faults with the same key
   * on similar requests with the same code. Once two such faults have only propagated their error to the test, the
   * rest are skipped. By default, no faults are skipped.
   */
  readonly getErrorClass?: (
    fault: RequestFault,
    request: RecordedRequest | undefined,
  ) => string | undefined;
};
