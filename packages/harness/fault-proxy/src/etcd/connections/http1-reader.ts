// Finds the message boundaries in one direction of an HTTP/1.1 connection (RFC 9112). It keeps the
// raw bytes, so that they can be forwarded unchanged.
import { TooLargeError } from '@corral/kit';

export type MessageHead = {
  /** The request line or status line. */
  readonly startLine: string;
  /** Keyed by lowercase name. If a header is repeated, the last value wins. */
  readonly headers: ReadonlyMap<string, string>;
};

export type MessagePart = {
  /** The bytes exactly as received. */
  readonly raw: Buffer;
  /** Set only on the part that completes the message's head. */
  readonly head: MessageHead | undefined;
  /** The body bytes in this part, without the framing of chunked encoding. */
  readonly body: Buffer;
  readonly isLast: boolean;
  /** The unparsed remainder of the chunk that this part came from. */
  readonly rest: Buffer;
};

const noBytes: Buffer = Buffer.alloc(0);
const headEnd = Buffer.from('\r\n\r\n');
const headBytesMax = 1024 * 1024;
const lineFeed = 10;

export class Http1Reader {
  #partialHead = noBytes;
  #chunkedBody: ChunkedBodyReader | undefined;
  /** The bytes left in a body that is not chunked. Infinity means that the body ends with the connection. */
  #remainingBytes = 0;
  #isInBody = false;
  readonly #hasBody: (head: MessageHead) => boolean;
  readonly #defaultBodyLength: number;

  /** `defaultBodyLength` is the length to assume for a body that has no Content-Length and is not chunked. */
  constructor(hasBody: (head: MessageHead) => boolean, defaultBodyLength: number) {
    this.#hasBody = hasBody;
    this.#defaultBodyLength = defaultBodyLength;
  }

  *read(chunk: Buffer): Generator<MessagePart, void, undefined> {
    let bytes = chunk;
    while (bytes.length > 0) {
      const part = this.#isInBody ? this.#readBody(undefined, 0, bytes) : this.#readHead(bytes);
      if (part === undefined) return;
      bytes = part.rest;
      yield part;
    }
  }

  #readHead(chunk: Buffer): MessagePart | undefined {
    const bytes =
      this.#partialHead.length === 0 ? chunk : Buffer.concat([this.#partialHead, chunk]);
    const end = bytes.indexOf(headEnd);
    if (end < 0) {
      if (bytes.length > headBytesMax) throw new Error('the HTTP message head is too large');
      this.#partialHead = bytes;
      return undefined;
    }
    this.#partialHead = noBytes;
    const [startLine = '', ...lines] = bytes
      .toString('latin1', 0, end)
      .replace(/^[\r\n]+/, '')
      .split('\r\n');
    const headers = new Map(
      lines.map((line) => {
        const colon = line.indexOf(':');
        return [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()] as const;
      }),
    );
    const head = { startLine, headers };
    this.#isInBody = true;
    this.#chunkedBody = undefined;
    this.#remainingBytes = 0;
    if (this.#hasBody(head)) {
      if (/chunked/i.test(headers.get('transfer-encoding') ?? ''))
        this.#chunkedBody = new ChunkedBodyReader();
      else this.#remainingBytes = Number(headers.get('content-length') ?? this.#defaultBodyLength);
    }
    return this.#readBody(head, end + headEnd.length, bytes);
  }

  #readBody(head: MessageHead | undefined, start: number, bytes: Buffer): MessagePart {
    let body: Buffer;
    let end: number;
    let isLast: boolean;
    if (this.#chunkedBody === undefined) {
      body = bytes.subarray(start, start + this.#remainingBytes);
      this.#remainingBytes -= body.length;
      end = start + body.length;
      isLast = this.#remainingBytes === 0;
    } else {
      ({ body, end, isLast } = this.#chunkedBody.read(bytes, start));
    }
    if (isLast) this.#isInBody = false;
    return { raw: bytes.subarray(0, end), head, body, isLast, rest: bytes.subarray(end) };
  }
}

class ChunkedBodyReader {
  #expecting: 'size' | 'bytes' | 'end' | 'trailer' = 'size';
  #remainingBytes = 0;
  #line = '';

  /** Decodes the body bytes from offset `start` on. In the result, `end` is the offset at which reading stopped. */
  read(bytes: Buffer, start: number): { body: Buffer; end: number; isLast: boolean } {
    const parts: Buffer[] = [];
    let offset = start;
    let isLast = false;
    while (offset < bytes.length && !isLast) {
      if (this.#expecting === 'bytes') {
        const part = bytes.subarray(offset, offset + this.#remainingBytes);
        parts.push(part);
        offset += part.length;
        this.#remainingBytes -= part.length;
        if (this.#remainingBytes === 0) this.#expecting = 'end';
        continue;
      }
      const lineEnd = bytes.indexOf(lineFeed, offset) + 1;
      const end = lineEnd === 0 ? bytes.length : lineEnd;
      this.#line += bytes.toString('latin1', offset, end);
      if (this.#line.length > headBytesMax) throw new TooLargeError(headBytesMax);
      offset = end;
      if (lineEnd === 0) break;
      isLast = this.#handleLine(this.#line.trim());
      this.#line = '';
    }
    const [first = noBytes] = parts;
    return { body: parts.length > 1 ? Buffer.concat(parts) : first, end: offset, isLast };
  }

  /** Handles a line of the chunked encoding, such as a chunk size or a trailer. Returns true if it ends the body. */
  #handleLine(line: string): boolean {
    if (this.#expecting === 'trailer') return line === '';
    if (this.#expecting === 'end') {
      this.#expecting = 'size';
      return false;
    }
    const size = Number.parseInt(line, 16);
    if (Number.isNaN(size)) throw new Error('invalid chunk size');
    this.#remainingBytes = size;
    this.#expecting = size === 0 ? 'trailer' : 'bytes';
    return false;
  }
}
