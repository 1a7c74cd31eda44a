// Assembles header blocks from HEADERS and CONTINUATION frames, and decodes them. Clients send the
// same block repeatedly, so decoded blocks are cached by their bytes for as long as the HPACK table
// is unchanged.
import { ConnectionError, http2Error } from './frames.js';
import { HpackDecoder, HpackError } from './hpack/decoder.js';
import type { Services } from './methods.js';
import { RequestHead } from './request-head.js';

/** The protocol's default table size, which does not have to be announced to clients. */
const tableBytesMax = 4_096;
/** Large enough for long auth tokens. This limit is announced to clients. */
export const headerListBytesMax = 1024 * 1024;
/** Enough for a header list of the maximum size in frames of normal size. */
const continuationsMax = 128;
/** Limits on the number and size of cached blocks. */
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
  /** The decoder's change count for which `#cache` is valid. */
  #knownAt = 0;
  #started: Started | undefined;

  constructor(services: Services) {
    this.#services = services;
  }

  /** The stream whose header block is incomplete. No other frame may arrive before the rest of that block. */
  get startedId(): number | undefined {
    return this.#started?.id;
  }

  start(id: number, endsStream: boolean, part: Buffer): void {
    this.#started = { id, endsStream, parts: [Buffer.from(part)], bytes: part.length };
  }

  /** Adds a fragment. Returns the complete block after the last one. */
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

  /** Decodes the block in `bytes` from `start` to `end`. */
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
