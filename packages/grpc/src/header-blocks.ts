// Puts header blocks together from HEADERS and CONTINUATION frames, and reads them. Clients send the same
// block again and again: as long as the table stays as it is, the bytes alone tell the request.
import { ConnectionError, http2Error } from './frames.js';
import { HpackDecoder, HpackError } from './hpack/decoder.js';
import type { Services } from './methods.js';
import { RequestHead } from './request-head.js';

/** Where it is 4,096, no client has to be told. */
const tableBytesMax = 4_096;
/** A token can be long. Clients are told of this limit. */
export const headerListBytesMax = 1024 * 1024;
/** Enough for a full list in frames of normal size. */
const continuationsMax = 128;
/** Blocks that are remembered, and how long they may be. */
const knownMax = 100;
const knownBytesMax = 1_024;

type Started = {
  readonly id: number;
  readonly endsStream: boolean;
  readonly parts: Buffer[];
  bytes: number;
};

export class HeaderBlocks {
  readonly #services: Services;
  readonly #decoder = new HpackDecoder({ tableBytesMax, listBytesMax: headerListBytesMax });
  readonly #known = new Map<string, RequestHead>();
  /** The table is as it was when all of `#cache` was read. */
  #knownAt = 0;
  #started: Started | undefined;

  constructor(services: Services) {
    this.#services = services;
  }

  /** The stream whose header block is not whole. Nothing else may come before the rest of it. */
  get startedId(): number | undefined {
    return this.#started?.id;
  }

  start(id: number, endsStream: boolean, part: Buffer): void {
    this.#started = { id, endsStream, parts: [Buffer.from(part)], bytes: part.length };
  }

  /** Adds the next part, and gives the whole block with the last one. */
  continue(part: Buffer, isLast: boolean): { block: Buffer; endsStream: boolean } | undefined {
    const started = this.#started;
    if (started === undefined) {
      throw new ConnectionError(http2Error.protocol, 'CONTINUATION without HEADERS');
    }
    started.parts.push(Buffer.from(part));
    started.bytes += part.length;
    if (started.bytes > headerListBytesMax || started.parts.length > continuationsMax) {
      throw new ConnectionError(http2Error.enhanceYourCalm, 'too large a header block');
    }
    if (!isLast) return undefined;
    this.#started = undefined;
    return { block: Buffer.concat(started.parts), endsStream: started.endsStream };
  }

  /** Reads the block in `bytes` from `start` to `end`. */
  read(bytes: Buffer, begin: number, end: number): RequestHead {
    const decoder = this.#decoder;
    if (this.#knownAt !== decoder.changes) {
      this.#known.clear();
      this.#knownAt = decoder.changes;
    }
    const isShort = end - begin <= knownBytesMax;
    if (isShort && this.#known.size > 0) {
      const known = this.#known.get(bytes.toString('latin1', begin, end));
      if (known !== undefined) return known;
    }
    const head = new RequestHead(this.#fields(bytes, begin, end), this.#services);
    if (isShort && this.#knownAt === decoder.changes && this.#known.size < knownMax) {
      this.#known.set(bytes.toString('latin1', begin, end), head);
    }
    return head;
  }

  #fields(bytes: Buffer, begin: number, end: number): RequestHead['fields'] {
    try {
      return this.#decoder.decode(bytes, begin, end);
    } catch (error) {
      if (!(error instanceof HpackError)) throw error;
      const code = error.isTooLarge ? http2Error.enhanceYourCalm : http2Error.compression;
      throw new ConnectionError(code, error.message);
    }
  }
}
