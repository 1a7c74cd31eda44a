// Assembles header blocks from HEADERS and CONTINUATION frames, and decodes them. Clients send the
// same block repeatedly, so decoded blocks are cached by their bytes for as long as the HPACK table
// is unchanged.
import { ConnectionError, http2Error } from './framing/frames.js';
import { HpackDecoder, HpackError } from './hpack/decoder.js';
import type { MethodsByPath } from './api/methods.js';
import { RequestHead } from './streams/request-head.js';

/**
 * The size of the HPACK dynamic table. This is the protocol's default, so it does not have to be
 * announced to clients.
 */
const tableBytesMax = 4_096;
/**
 * The size limit for a request's headers, which is announced to clients. It is large because auth
 * tokens can be long.
 */
export const headerListBytesMax = 1024 * 1024;
/**
 * The most frames that one header block may span. It is enough for `headerListBytesMax` in frames
 * of normal size.
 */
const continuationsMax = 128;
/** Limits on the number and size of cached blocks. */
const cachedBlocksMax = 100;
const cachedBlockBytesMax = 1_024;

type PartialBlock = {
  readonly id: number;
  readonly endsStream: boolean;
  readonly fragments: Buffer[];
  bytes: number;
};

export class HeaderBlockReader {
  readonly #services: MethodsByPath;
  readonly #decoder = new HpackDecoder({ tableBytesMax, listBytesMax: headerListBytesMax });
  readonly #cache = new Map<string, RequestHead>();
  /**
   * The value of `HpackDecoder.changes` when `#cache` was last cleared. Any change to the HPACK
   * table invalidates the cache.
   */
  #cacheVersion = 0;
  #partial: PartialBlock | undefined;

  constructor(services: MethodsByPath) {
    this.#services = services;
  }

  /** The stream whose header block is incomplete. No other frame may arrive before the rest of that block. */
  get partialStreamId(): number | undefined {
    return this.#partial?.id;
  }

  start(id: number, endsStream: boolean, fragment: Buffer): void {
    this.#partial = { id, endsStream, fragments: [Buffer.from(fragment)], bytes: fragment.length };
  }

  /** Adds a fragment. Returns the complete block after the last one. */
  append(fragment: Buffer, isLast: boolean): { block: Buffer; endsStream: boolean } | undefined {
    const partial = this.#partial;
    if (partial === undefined) {
      throw new ConnectionError(http2Error.protocol, 'CONTINUATION without HEADERS');
    }
    partial.fragments.push(Buffer.from(fragment));
    partial.bytes += fragment.length;
    if (partial.bytes > headerListBytesMax || partial.fragments.length > continuationsMax) {
      throw new ConnectionError(http2Error.enhanceYourCalm, 'the header block is too large');
    }
    if (!isLast) return undefined;
    this.#partial = undefined;
    return { block: Buffer.concat(partial.fragments), endsStream: partial.endsStream };
  }

  read(bytes: Buffer, start: number, end: number): RequestHead {
    const decoder = this.#decoder;
    if (this.#cacheVersion !== decoder.changes) {
      this.#cache.clear();
      this.#cacheVersion = decoder.changes;
    }
    const isCacheable = end - start <= cachedBlockBytesMax;
    if (isCacheable && this.#cache.size > 0) {
      const cached = this.#cache.get(bytes.toString('latin1', start, end));
      if (cached !== undefined) return cached;
    }
    const head = new RequestHead(this.#decodeFields(bytes, start, end), this.#services);
    if (
      isCacheable &&
      this.#cacheVersion === decoder.changes &&
      this.#cache.size < cachedBlocksMax
    ) {
      this.#cache.set(bytes.toString('latin1', start, end), head);
    }
    return head;
  }

  #decodeFields(bytes: Buffer, start: number, end: number): RequestHead['fields'] {
    try {
      return this.#decoder.decode(bytes, start, end);
    } catch (error) {
      if (!(error instanceof HpackError)) throw error;
      const code = error.isTooLarge ? http2Error.enhanceYourCalm : http2Error.compression;
      throw new ConnectionError(code, error.message);
    }
  }
}
