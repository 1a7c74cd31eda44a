// The types for an intercepted request and for its record.
import type { KeyRange } from '../names/key-ranges.js';
import type { Parts, Phrase } from '../names/phrase.js';
import type { FailureKind, Seen, Sort } from '../names/seen.js';
import type { Client, Connection } from './clients.js';

export type Asker = {
  /** The client's auth token. The proxy uses it for any requests that it sends to inject a fault. */
  readonly token: string | undefined;
  readonly connection: Connection;
};

export type Request = {
  readonly phrase: Phrase;
  readonly sort: Sort;
  readonly asker: Asker;
  readonly keys?: readonly KeyRange[];
  /** The parts to build the name from, if they mask more than a vocabulary does. Default: the parts of `label`. */
  readonly parts?: Parts;
  /** Protocol-specific fields to add to the record. */
  readonly facts?: object;
  /** Default: the client that owns the connection. */
  readonly client?: Client;
  /**
   * Whether the test itself sent the request. If so, it is exempt from faults, and is counted
   * separately from other requests with its name.
   */
  readonly isSpared?: boolean;
};

/** The mutable record of a request. Its response is filled in later. */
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

  constructor(fields: Omit<Seen, 'answer' | 'failure' | 'problem' | 'client'>, client?: Client) {
    this.at = fields.at;
    this.text = fields.text;
    this.name = fields.name;
    this.count = fields.count;
    this.sort = fields.sort;
    this.parts = fields.parts;
    this.keys = fields.keys ?? [];
    if (client === undefined) return;
    this.client = client.letter;
    if (client.process !== undefined) this.process = client.process;
    if (client.victims !== undefined) this.isKillable = true;
  }
}
