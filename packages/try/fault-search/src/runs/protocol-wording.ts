// What the reports need to know to describe a protocol and its faults.
import type { RecordedRequest, RequestFaultKind } from '@corral/fault-proxy';
import type { TestRun } from './test-run.js';

export type FaultWording = {
  /** A short name for the fault in traces, such as `response lost`. */
  readonly label: string;
  /** A sentence that explains the fault. The report prints the name of the request after it. */
  readonly description: string;
  readonly advice: string;
  /** Whether `advice` recommends a retry. Such advice is omitted if the application has already retried. */
  readonly advisesRetry?: boolean;
  /** How the diagram of a request with this fault differs from that of an ordinary request. */
  readonly arrows?: Arrows;
};

export type Arrows = {
  /** How to draw the request's arrow. A delayed request has two: `held` when it is sent, `late` when it arrives. */
  readonly request?: 'whole' | 'broken' | 'held' | 'late';
  readonly response?: 'whole' | 'broken';
  /** Where the diagram draws a cross. The cross marks the side whose process was killed or had not started yet. */
  readonly cross?: 'client' | 'store';
};

/** Something other than a request that appears in a trace. `at` counts from the start of the run. */
export type TraceEvent = { readonly at: number; readonly text: string };

export interface ProtocolWording {
  /** The heading of the server's lane in a diagram. */
  readonly serverName: string;
  /** A hint for a finding whose request may come from the test code, if Corral cannot tell. */
  readonly testRequestHint?: string;
  /** Whether `cluster.failNext` of the test library supports this protocol. */
  readonly hasTestLibrary: boolean;
  /**
   * Returns the texts for a kind of fault, adapted to the faulted `request` if that is given. Returns undefined if
   * the fault belongs to another protocol.
   */
  describeFault(kind: RequestFaultKind, request?: RecordedRequest): FaultWording | undefined;
  /** Returns sentences that explain why the run failed. Returns none if its requests do not show the reason. */
  explainTrace(run: TestRun): readonly string[];
  /**
   * Turns a request name into a pattern for a regression test. Parts that a bug fix is likely to change become
   * `*`, unless the pattern would then match other requests.
   */
  toNamePattern(name: string, run: TestRun): string;
  /**
   * Whether the request is routine, such as a read that an operator repeats all the time. A report leaves such
   * requests out of a trace unless there is room for them.
   */
  isRoutine?(request: RecordedRequest): boolean;
  /**
   * Returns the trace events for a fault that targets no request, such as `late-start`. The first event is the
   * fault itself.
   */
  listFaultEvents(run: TestRun): readonly TraceEvent[];
}
