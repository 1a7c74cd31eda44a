// The types for an intercepted request and for its record.
import type { KeyRange } from '../requests/key-ranges.js';
import type { LabelParts, RequestLabel } from '../requests/request-label.js';
import type { RequestFaultKind, RecordedRequest, RequestType } from '../requests/types.js';
import type { Client, Connection } from './client-registry.js';

export type RequestSource = {
  /** The client's auth token. The proxy uses it for any requests that it sends to inject a fault. */
  readonly token: string | undefined;
  readonly connection: Connection;
};

export type InterceptedRequest = {
  readonly label: RequestLabel;
  readonly sort: RequestType;
  readonly source: RequestSource;
  readonly keys?: readonly KeyRange[];
  /**
   * The label parts to build the request's name from, if the caller has already masked some of them
   * (such as lease IDs). Default: `label.parts`.
   */
  readonly parts?: LabelParts;
  /** Protocol-specific fields to add to the record. */
  readonly extraFields?: object;
  /** The client that sent the request. Default: the client that owns the connection. */
  readonly client?: Client;
  /**
   * Whether the test itself sent the request. If so, it is exempt from faults, and is counted
   * separately from other requests with its name.
   */
  readonly isSpared?: boolean;
};

/** The mutable record of a request. Its response is filled in later. */
export class RequestEntry implements RecordedRequest {
  readonly at: number;
  readonly text: string;
  answer: string | undefined = undefined;
  declare failure?: RequestFaultKind;
  declare problem?: string;
  readonly name: string;
  readonly count: number;
  readonly sort: RequestType;
  readonly parts: LabelParts;
  readonly keys: readonly KeyRange[];
  declare readonly client?: string;
  declare readonly process?: string;
  declare readonly isKillable?: boolean;
  declare isSpared?: boolean;
  wrote: readonly KeyRange[] = [];

  constructor(
    fields: Omit<RecordedRequest, 'answer' | 'failure' | 'problem' | 'client'>,
    client?: Client,
  ) {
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
    if (client.killablePids !== undefined) this.isKillable = true;
  }
}
