// The types that describe recorded requests and faults, shared by the proxy and its users.
import type { KeyRange } from './key-ranges.js';
import type { LabelParts } from './request-label.js';

const commonKinds = [
  'answer-lost',
  'refused',
  'watch-ended',
  'overtaken',
  'killed-before',
  'killed-after',
] as const;

export const requestFaultKinds = {
  etcd: [
    ...commonKinds,
    'lease-expired',
    'renewal-lost',
    'watch-compacted',
    'leader-killed',
    'no-leader',
    'unavailable',
    'late-start',
  ],
  kubernetes: [
    ...commonKinds,
    'throttled',
    'conflict',
    'stale-cache',
    'watch-expired',
    'restarted',
  ],
} as const;

export type ProtocolName = keyof typeof requestFaultKinds;
export type RequestFaultKind<Name extends ProtocolName = ProtocolName> =
  (typeof requestFaultKinds)[Name][number];

/**
 * A fault of `kind` for the `count`th request named `name`. `late-start` targets no request, so it
 * uses an empty name and a count of 1.
 */
export type RequestFault = {
  readonly name: string;
  readonly count: number;
  readonly kind: RequestFaultKind;
  /** The number of consecutive requests to inject the fault into. Default: 1. */
  readonly times?: number;
  /** How long `overtaken` waits for a competing request. Default: 2 s. */
  readonly withinMs?: number;
  /**
   * Makes `overtaken` also release the request when another client reads one of its keys. By
   * default, only a write does.
   */
  readonly until?: 'read';
};

/**
 * A marker in the message of injected errors, except where clients depend on the exact text. If it
 * appears in a test's output, the test has seen the fault.
 */
export const injectedMark = 'injected by corral';

/**
 * Appends `injectedMark` to an error message. The server's message stays intact at the start, for clients that
 * match on it.
 */
export function markAsInjected(message: string): string {
  return `${message} (${injectedMark})`;
}

/**
 * The category of a recorded request. `watch` is the request that starts a watch, and `event` is an event that
 * the watch delivers.
 */
export type RequestType = 'read' | 'write' | 'watch' | 'event' | 'renewal';

/** A request, watch event or lease renewal that passed through the proxy. */
export type RecordedRequest = {
  /** The arrival time, in milliseconds since the start of the run. */
  readonly at: number;
  /** A description with the actual keys, such as `Txn: if queue/0 is unchanged: delete queue/0`. */
  readonly text: string;
  /**
   * A summary of the response, such as `condition did not hold` or `refused: ...`. Undefined until
   * the response arrives.
   */
  readonly answer: string | undefined;
  /** The fault that was injected into this request. */
  readonly failure?: RequestFaultKind;
  /** Why the planned fault could not be injected. */
  readonly problem?: string;
  /**
   * Like `text`, but the parts of keys that vary between runs are replaced with `*`, according to
   * the run's `KeyVocabulary`.
   */
  readonly name: string;
  /** The position among the requests with this name, starting at 1. */
  readonly count: number;
  /** The type of request. */
  readonly sort: RequestType;
  /** The name as alternating text and keys, before a vocabulary is applied. */
  readonly parts: LabelParts;
  /** A letter that identifies the client. Letters are assigned in order of appearance. */
  readonly client?: string;
  /** The command line of the client's process. */
  readonly process?: string;
  /**
   * Whether the client's process, or one of its ancestors, may be killed because its command line
   * matches `clients.kill`.
   */
  readonly isKillable?: boolean;
  /** Whether the test itself sent the request, which exempts it from faults. */
  readonly isSpared?: boolean;
  /** The keys that the request may change or, if it is read-only, the keys that it reads. */
  readonly keys?: readonly KeyRange[];
  /** The keys that the request changed. */
  readonly wrote?: readonly KeyRange[];
};

/**
 * Returns a string that groups similar requests. Requests of one type whose names differ only in digits have
 * the same class.
 */
export function getRequestClass({ sort, name }: Pick<RecordedRequest, 'sort' | 'name'>): string {
  return `${sort} ${name.replace(/\d+/g, '*')}`;
}
