// Finds the message boundaries in one direction of an HTTP/1.1 connection (RFC 9112). It keeps the
// raw bytes, so that they can be forwarded unchanged.
import { TooLargeError } from '@corral/kit';

export type Head = {
  /** The request line or status line. */
  readonly first: string;
  /** Keyed by lowercase name. If a header is repeated, the last value wins. */
  readonly headers: ReadonlyMap<string, string>;
};

export type Piece = {
  /** The bytes exactly as received. */
  readonly raw: Buffer;
  /** Set only on the part that completes the message's head. */
  readonly head: Head | undefined;
  /** The body bytes in this part, without the framing of chunked encoding. */
  readonly body: Buffer;
  readonly isLast: boolean;
  /** Bytes that arrived in the same chunk, but belong to whatever follows this part. */
  readonly rest: Buffer;
};

const noBytes: Buffer = Buffer.alloc(0);
const headEnd = Buffer.from('\r\n\r\n');
const headBytesMax = 1024 * 1024;
const lineFeed = 10;

export class Http1Reader {
  #begun = noBytes;
  #chunks: Chunks | undefined;
  /** The bytes left in a body that is not chunked. Infinity means that the body ends with the connection. */
  #left = 0;
  #isInBody = false;
  readonly #hasBody: (head: Head) => boolean;
  readonly #lengthWithout: number;

  /** `hasBody` is called for each message head. `defaultBodyLength` applies if the head specifies no length. */
  constructor(hasBody: (head: Head) => boolean, lengthWithout: number) {
    this.#hasBody = hasBody;
    this.#lengthWithout = lengthWithout;
  }

  *read(chunk: Buffer): Generator<Piece, void, undefined> {
    let bytes = chunk;
    while (bytes.length > 0) {
      const piece = this.#isInBody ? this.#readBody(undefined, 0, bytes) : this.#readHead(bytes);
      if (piece === undefined) return;
      bytes = piece.rest;
      yield piece;
    }
  }

  #readHead(more: Buffer): Piece | undefined {
    const bytes = this.#begun.length === 0 ? more : Buffer.concat([this.#begun, more]);
    const end = bytes.indexOf(headEnd);
    if (end < 0) {
      if (bytes.length > headBytesMax) throw new Error('the HTTP message head is too large');
      this.#begun = bytes;
      return undefined;
    }
    this.#begun = noBytes;
    const [first = '', ...lines] = bytes
      .toString('latin1', 0, end)
      .replace(/^[\r\n]+/, '')
      .split('\r\n');
    const headers = new Map(
      lines.map((line) => {
        const colon = line.indexOf(':');
        return [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()] as const;
      }),
    );
    const head = { first, headers };
    this.#isInBody = true;
    this.#chunks = undefined;
    this.#left = 0;
    if (this.#hasBody(head)) {
      if (/chunked/i.test(headers.get('transfer-encoding') ?? '')) this.#chunks = new Chunks();
      else this.#left = Number(headers.get('content-length') ?? this.#lengthWithout);
    }
    return this.#readBody(head, end + headEnd.length, bytes);
  }

  /** Reads the body bytes that begin at offset `start`. */
  #readBody(head: Head | undefined, from: number, bytes: Buffer): Piece {
    let body: Buffer;
    let end: number;
    let isLast: boolean;
    if (this.#chunks === undefined) {
      body = bytes.subarray(from, from + this.#left);
      this.#left -= body.length;
      end = from + body.length;
      isLast = this.#left === 0;
    } else {
      ({ body, end, isLast } = this.#chunks.read(bytes, from));
    }
    if (isLast) this.#isInBody = false;
    return { raw: bytes.subarray(0, end), head, body, isLast, rest: bytes.subarray(end) };
  }
}

/** Decodes a body with chunked transfer encoding. */
class Chunks {
  #next: 'size' | 'bytes' | 'end' | 'trailer' = 'size';
  #left = 0;
  #line = '';

  /** Decodes `bytes` from offset `start`. Returns the body data and the offset at which reading stopped. */
  read(bytes: Buffer, from: number): { body: Buffer; end: number; isLast: boolean } {
    const parts: Buffer[] = [];
    let at = from;
    let isLast = false;
    while (at < bytes.length && !isLast) {
      if (this.#next === 'bytes') {
        const part = bytes.subarray(at, at + this.#left);
        parts.push(part);
        at += part.length;
        this.#left -= part.length;
        if (this.#left === 0) this.#next = 'end';
        continue;
      }
      const lineEnd = bytes.indexOf(lineFeed, at) + 1;
      const end = lineEnd === 0 ? bytes.length : lineEnd;
      this.#line += bytes.toString('latin1', at, end);
      if (this.#line.length > headBytesMax) throw new TooLargeError(headBytesMax);
      at = end;
      if (lineEnd === 0) break;
      isLast = this.#take(this.#line.trim());
      this.#line = '';
    }
    const [first = noBytes] = parts;
    return { body: parts.length > 1 ? Buffer.concat(parts) : first, end: at, isLast };
  }

  /** Handles one framing line. Returns true if it ends the body. */
  #take(line: string): boolean {
    if (this.#next === 'trailer') return line === '';
    if (this.#next === 'end') {
      this.#next = 'size';
      return false;
    }
    const size = Number.parseInt(line, 16);
    if (Number.isNaN(size)) throw new Error('invalid chunk size');
    this.#left = size;
    this.#next = size === 0 ? 'trailer' : 'bytes';
    return false;
  }
}
