// A search and its reports know the protocol of a program by these interfaces.
import type { Remedy } from '@corral/kit';
import type { RequestFault, ProtocolName, RecordedRequest, KeyVocabulary } from '@corral/witness';
import type { TestRun } from './test-run.js';
import type { TestRequestFilter } from './test-environment.js';
import type { Examiner } from './examiner.js';

export interface Protocol {
  readonly name: ProtocolName;
  /** Runs a command that speaks it, without failures. */
  readonly run: `corral run${'' | ` ${string}`}`;
  /** The failures that are worth a run, from runs without any. */
  choose(plain: readonly TestRun[], vocabulary: KeyVocabulary): Choice;
  /** For a command that passed, and sent nothing that could fail. */
  unasked(plain: readonly TestRun[]): Error;
  /** What to do when no request arrives at all; undefined where `unasked` says it. */
  readonly unreachable?: { readonly said: string; readonly remedies: readonly Remedy[] };
  /** How long tests may run without a request before they are taken to look elsewhere; default: as for etcd. */
  readonly silenceMs?: number;
  /** How tests get rid of a fixed port that many have. */
  adviceOnPort?(port: number): string | undefined;
  /** The same for like requests of all tests. Default: by the beginnings of their keys. */
  shapeOf?(request: RecordedRequest): string;
  /** Without it and without an examiner, every failed run is a finding. */
  signsOf?(shown: TestRun): Signs;
}

/** What the requests of a failed run show. */
export type Signs = {
  /**
   * `error`: one request failed, which a retry would repair. `outage`: requests failed or waited for a while. `stream`: a
   * watch or a renewal ended. `loss`: the application lost something, and may be told so. `order`: no error at all.
   */
  readonly nature: 'error' | 'outage' | 'stream' | 'loss' | 'order';
  /** Matches the injected error, as clients word it. */
  readonly error?: RegExp;
  /** The trace proves that the application misbehaved. */
  readonly harm?: { readonly evidence: 'own-write' | 'lost-lease'; readonly said: string };
  /** Why a correct application may fail the test, too. */
  readonly excuse?: string;
  /** The application never tried what would have ended the outage for it, such as another member. */
  readonly hasGivenUp?: boolean;
};

export type Choice = {
  /** The best first. */
  readonly cases: readonly RequestFault[];
  /** Of requests like those, for time that is left. */
  readonly similar: readonly RequestFault[];
  /** All orders that another request could change. */
  readonly races: readonly RequestFault[];
  /** Lines for people, before the search. */
  readonly said?: readonly string[];
  readonly spares?: TestRequestFilter;
  /** From 0 for the faults that find most bugs, to about 10. Without it, the order of `cases` counts. */
  readonly tierOf?: (failure: RequestFault, request: RecordedRequest | undefined) => number;
  readonly examiner?: Examiner;
};
