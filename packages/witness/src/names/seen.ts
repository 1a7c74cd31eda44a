// The words in which the witness and those who ask it speak of requests and failures.
import type { KeyRange } from './key-ranges.js';
import type { Parts } from './phrase.js';

const ofAll = [
  'answer-lost',
  'refused',
  'watch-ended',
  'overtaken',
  'killed-before',
  'killed-after',
] as const;

/** The failures that each protocol has. */
export const failureKinds = {
  etcd: [
    ...ofAll,
    'lease-expired',
    'renewal-lost',
    'watch-compacted',
    'leader-killed',
    'no-leader',
    'unavailable',
    'late-start',
  ],
  kubernetes: [...ofAll, 'throttled', 'conflict', 'stale-cache', 'watch-expired', 'restarted'],
} as const;

export type ProtocolName = keyof typeof failureKinds;
export type FailureKind<Name extends ProtocolName = ProtocolName> =
  (typeof failureKinds)[Name][number];

/** The request of this name and count fails in this way. `late-start` hits no request: its name is '', its count 1. */
export type Failure = {
  readonly name: string;
  readonly count: number;
  readonly kind: FailureKind;
  /** So many in a row; default 1. */
  readonly times?: number;
  /** How long `overtaken` waits for somebody else; default 2 s. */
  readonly withinMs?: number;
  /** `overtaken` also goes on when another client has read one of its keys; by default only a write counts. */
  readonly until?: 'read';
};

/** Part of each injected error whose text no client acts on: a test that prints it has seen the fault. */
export const injectedMark = 'injected by corral';

/** The server's own text stays whole at the start, for clients that search for it. */
export function marked(message: string): string {
  return `${message} (${injectedMark})`;
}

/** `watch` is the request that begins one, `event` what it brings. */
export type Sort = 'read' | 'write' | 'watch' | 'event' | 'renewal';

/** A request, an event of a watch or a renewal, as it passed. */
export type Seen = {
  /** Milliseconds since `begin`. */
  readonly at: number;
  /** With its real keys: `Txn: if queue/0 is unchanged: delete queue/0`. */
  readonly text: string;
  /** What the server said in a few words: `condition did not hold`, `refused: ...`. Undefined while it has no answer. */
  readonly answer: string | undefined;
  /** The failure that hit it. */
  readonly failure?: FailureKind;
  /** Why a failure could not be brought about. */
  readonly problem?: string;
  /** Without what changes from run to run, as far as the vocabulary of the run knows that. */
  readonly name: string;
  /** How many of that name came before it, plus one. */
  readonly count: number;
  readonly sort: Sort;
  /** The name before a vocabulary: words and keys in turn. */
  readonly parts: Parts;
  /** A letter for each client of the run, in the order in which they came. */
  readonly client?: string;
  /** The command line of its process. */
  readonly process?: string;
  /** That process, or one that has started it, may be killed: it has the word that was asked for. */
  readonly isKillable?: boolean;
  /** It is the test's own, and never fails. */
  readonly isSpared?: boolean;
  /** What it may change, or reads where it changes nothing. */
  readonly keys?: readonly KeyRange[];
  /** What it has changed. */
  readonly wrote?: readonly KeyRange[];
};

/** The same for requests that differ in digits alone. */
export function classOf({ sort, name }: Pick<Seen, 'sort' | 'name'>): string {
  return `${sort} ${name.replace(/\d+/g, '*')}`;
}
