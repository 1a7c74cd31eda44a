// A request that passes, and what is noted of it.
import type { KeyRange } from '../names/key-ranges.js';
import type { Parts, Phrase } from '../names/phrase.js';
import type { FailureKind, Seen, Sort } from '../names/seen.js';
import type { Client, Connection } from './clients.js';

export type Asker = {
  /** The user who asks; what the witness does for a failure, it does in this name. */
  readonly token: string | undefined;
  readonly connection: Connection;
};

export type Request = {
  readonly phrase: Phrase;
  readonly sort: Sort;
  readonly asker: Asker;
  readonly keys?: readonly KeyRange[];
  /** For its name, where that is to hide more than a vocabulary does; default: those of `label`. */
  readonly parts?: Parts;
  /** Noted beside it: what only its protocol has. */
  readonly facts?: object;
  /** Default: that of its connection. */
  readonly client?: Client;
  /** It is the test's own: it never fails, and does not count among those of its name. */
  readonly isSpared?: boolean;
};

/** An entry of what was seen; its answer comes later. */
export class Entry implements Seen {
  readonly at: number;
  readonly text: string;
  answer: string | undefined = undefined;
  declare failure?: FailureKind;
  declare problem?: string;
  readonly name: string;
  readonly count: number;
  readonly sort: Sort;
  readonly parts: Parts;
  readonly keys: readonly KeyRange[];
  declare readonly client?: string;
  declare readonly process?: string;
  declare readonly isKillable?: boolean;
  declare isSpared?: boolean;
  wrote: readonly KeyRange[] = [];

  constructor(seen: Omit<Seen, 'answer' | 'failure' | 'problem' | 'client'>, client?: Client) {
    this.at = seen.at;
    this.text = seen.text;
    this.name = seen.name;
    this.count = seen.count;
    this.sort = seen.sort;
    this.parts = seen.parts;
    this.keys = seen.keys ?? [];
    if (client === undefined) return;
    this.client = client.letter;
    if (client.process !== undefined) this.process = client.process;
    if (client.victims !== undefined) this.isKillable = true;
  }
}
