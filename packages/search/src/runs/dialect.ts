// How reports speak of a protocol and its faults.
import type { RequestFaultKind, RecordedRequest } from '@corral/witness';
import type { TestRun } from './test-run.js';

export type FailureWords = {
  /** For lists and traces. */
  readonly short: string;
  /** A sentence before the name of the request. */
  readonly story: string;
  /** A sentence of advice. */
  readonly advice: string;
  /** The advice is to retry, so an application that did needs none. */
  readonly advisesRetry?: boolean;
  /** What differs from the picture of an ordinary request. */
  readonly arrows?: Arrows;
};

export type Arrows = {
  /** From the client to the store. `late`: the rest of a way that was `held`. */
  readonly go?: 'whole' | 'broken' | 'held' | 'late';
  readonly back?: 'whole' | 'broken';
  /** Whose process ended, or was not there yet. */
  readonly cross?: 'client' | 'store';
};

/** What happened beside the requests, on their time axis. */
export type Moment = { readonly at: number; readonly text: string };

export interface Dialect {
  /** Above the lane of those who respond. */
  readonly server: string;
  /** For a finding whose request may be the test's own, where no examiner tells. */
  readonly ofTest?: string;
  /** `cluster.failNext` lets its requests fail. */
  readonly hasTestLibrary: boolean;
  /** `hit` is the request that the fault hit. */
  wordsOf(kind: RequestFaultKind, hit?: RecordedRequest): FailureWords | undefined;
  /** Why the run failed, only where its trace proves that. */
  explain(shown: TestRun): readonly string[];
  /** For a test: with stars for what a fix is likely to change, as far as it still names the request that failed. */
  looseName(name: string, shown: TestRun): string;
  /** A trace has room for such a request only where nothing else happened. */
  isRoutine?(request: RecordedRequest): boolean;
  /** The first one is the fault. */
  momentsOf(shown: TestRun): readonly Moment[];
}
