// What the reports need to know to describe a protocol and its faults.
import type { RecordedRequest, RequestFaultKind } from '@corral/witness';
import type { TestRun } from './test-run.js';

export type FaultWording = {
  /** A few words for traces. */
  readonly label: string;
  /** A sentence that precedes the name of the request. */
  readonly description: string;
  readonly advice: string;
  /** Whether the advice is to retry. It is then omitted for an application that has retried. */
  readonly advisesRetry?: boolean;
  /** How the diagram of a request with this fault differs from that of an ordinary request. */
  readonly arrows?: Arrows;
};

export type Arrows = {
  /** `late` is the second half of a request that was `held`. */
  readonly request?: 'whole' | 'broken' | 'held' | 'late';
  readonly response?: 'whole' | 'broken';
  /** The side whose process was killed, or had not started yet. */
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
  /** Fits the wording to `request`, the faulted request. Returns undefined for another protocol's fault. */
  describeFault(kind: RequestFaultKind, request?: RecordedRequest): FaultWording | undefined;
  /** Says why the run failed, but only if its trace proves that. */
  explainTrace(run: TestRun): readonly string[];
  /** Replaces the parts of a request name that a fix is likely to change with `*`, unless that makes it ambiguous. */
  toNamePattern(name: string, run: TestRun): string;
  /** A trace only shows routine requests if it has room left. */
  isRoutine?(request: RecordedRequest): boolean;
  /** Returns the events of a fault that targets no request. The first one is the fault itself. */
  listFaultEvents(run: TestRun): readonly TraceEvent[];
}
