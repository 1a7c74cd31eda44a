// Incrementally parses the HTTP responses of members (RFC 9112, sections 6 and 7.1).
import { CodedError } from '@corral/kit';

export class AnswerError extends CodedError<'E_PROXY_ANSWER'> {}

/** The result of parsing one chunk of a response. */
export type Piece = {
  /** Present only in the chunk that completes the head. */
  readonly head: AnswerHead | undefined;
  readonly body: Buffer;
  readonly isOver: boolean;
};

export type AnswerHead = {
  readonly status: number;
  /** The header lines, each ending in CRLF, without hop-by-hop headers. */
  readonly lines: string;
  /** Content-Length, if there is one. */
  readonly length: string | undefined;
};

/** Headers that apply to a single connection and are not forwarded (RFC 9110, 7.6.1). */
export const hopByHop: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'trailers',
  'transfer-encoding',
  'upgrade',
]);

/** Whether the response may be Go's "404 page not found" for an unknown path, judging by its status and length. */
export function mayLackPath({ status, length }: AnswerHead): boolean {
  return status === 404 && length === String('404 page not found\n'.length);
}

const headEnd = Buffer.from('\r\n\r\n');
const headBytesMax = 1024 * 1024;
/** An interim (1xx) response is followed by the final response (RFC 9110, 15.2). */
const interim = /^HTTP\/1\.1 1(?!01)\d\d(?: |\r)/;
const statusLine = /^HTTP\/1\.([01]) ([2-5]\d\d)(?: .*)?$/;
/** Node's server accepts the same characters. */
const headerLine = /^([!#$%&'*+.^_`|~\w-]+):[\t -~\x80-\xff]*$/;
const chunkLine = /^([0-9a-f]{1,12})[ \t]*(?:;[^\r\n]*)?$/i;
const noBytes: Buffer = Buffer.alloc(0);
const lineFeed = 10;

/** Parses the response to one request. */
export class AnswerReader {
  /** The bytes that followed the end of the response. */
  rest = noBytes;
  readonly #hasBody: boolean;
  #begun = noBytes;
  #hasHead = false;
  /** The number of body bytes still to come, or Infinity if the body lasts until the connection closes. */
  #left = 0;
  #chunks: Chunks | undefined;
  #keeps = true;

  constructor(method: string) {
    this.#hasBody = method !== 'HEAD';
  }

  /** Whether closing the connection marks the end of the response. */
  get isEndless(): boolean {
    return this.#left === Infinity;
  }

  /** Whether the connection can be reused for another request. */
  get keeps(): boolean {
    return this.#keeps;
  }

  /** Throws `AnswerError` if the bytes are not a valid response. */
  read(bytes: Buffer): Piece {
    if (this.#hasHead) return this.#readBody(undefined, bytes);
    const all = this.#begun.length === 0 ? bytes : Buffer.concat([this.#begun, bytes]);
    const end = all.indexOf(headEnd);
    if (end < 0) {
      if (all.length > headBytesMax) throw malformed('its headers are too long');
      this.#begun = all;
      return { head: undefined, body: noBytes, isOver: false };
    }
    if (interim.test(all.toString('latin1', 0, 16))) {
      this.#begun = noBytes;
      return this.read(all.subarray(end + headEnd.length));
    }
    this.#hasHead = true;
    const head = this.#readHead(all.toString('latin1', 0, end));
    return this.#readBody(head, all.subarray(end + headEnd.length));
  }

  #readBody(head: AnswerHead | undefined, bytes: Buffer): Piece {
    if (this.#chunks !== undefined) {
      const { body, end } = this.#chunks.read(bytes);
      if (end !== undefined) this.rest = bytes.subarray(end);
      return { head, body, isOver: end !== undefined };
    }
    const body = bytes.subarray(0, this.#left);
    this.#left -= body.length;
    if (body.length < bytes.length) this.rest = bytes.subarray(body.length);
    return { head, body, isOver: this.#left === 0 };
  }

  #readHead(text: string): AnswerHead {
    const [first = '', ...lines] = text.split('\r\n');
    const [, version, code = ''] = statusLine.exec(first) ?? [];
    if (version === undefined) throw malformed('its status line is invalid or unsupported');
    let kept = '';
    const own = new Map<string, string>();
    for (const line of lines) {
      const name = headerLine.exec(line)?.[1]?.toLowerCase();
      if (name === undefined) throw malformed('a header is malformed');
      const isOwn = hopByHop.has(name);
      if (!isOwn) kept += `${line}\r\n`;
      if (!isOwn && name !== 'content-length') continue;
      const value = line.slice(name.length + 1).trim();
      const before = own.get(name);
      own.set(name, before === undefined ? value : `${before}, ${value}`);
    }
    const named = namesIn(own.get('connection'));
    const length = own.get('content-length');
    this.#keeps = version === '1' && !named.includes('close');
    this.#findEnd(Number(code), length, own.get('transfer-encoding'));
    return { status: Number(code), lines: without(kept, named), length };
  }

  #findEnd(status: number, length: string | undefined, coding: string | undefined): void {
    if (!this.#hasBody || status === 204 || status === 304) return;
    if (coding !== undefined) {
      if (coding.toLowerCase() !== 'chunked' || length !== undefined)
        throw malformed('its Transfer-Encoding is unsupported');
      this.#chunks = new Chunks();
    } else if (length !== undefined) {
      if (!/^\d{1,15}$/.test(length)) throw malformed('its Content-Length is not a number');
      this.#left = Number(length);
    } else {
      this.#left = Infinity;
      this.#keeps = false;
    }
  }
}

/** Decodes a body in chunked transfer encoding. */
class Chunks {
  /** What is expected next: a chunk's size, its data, the CRLF after the data, or the trailer. */
  #next: 'size' | 'bytes' | 'end' | 'trailer' = 'size';
  #left = 0;
  #line = '';

  /** Returns the body data in `bytes`, and the offset at which the body ends if it ends there. */
  read(bytes: Buffer): { readonly body: Buffer; readonly end: number | undefined } {
    const pieces: Buffer[] = [];
    let end: number | undefined;
    for (let at = 0; at < bytes.length && end === undefined;) {
      if (this.#next === 'bytes') {
        const piece = bytes.subarray(at, at + this.#left);
        pieces.push(piece);
        at += piece.length;
        this.#left -= piece.length;
        if (this.#left === 0) this.#next = 'end';
        continue;
      }
      const lineEnd = bytes.indexOf(lineFeed, at) + 1;
      this.#line += bytes.toString('latin1', at, lineEnd === 0 ? bytes.length : lineEnd);
      if (this.#line.length > headBytesMax) throw malformed('a line is too long');
      if (lineEnd === 0) break;
      at = lineEnd;
      const line = this.#line;
      this.#line = '';
      if (!line.endsWith('\r\n')) throw malformed('a line does not end with CRLF');
      if (this.#takes(line.slice(0, -2))) end = at;
    }
    const [first = noBytes] = pieces;
    return { body: pieces.length > 1 ? Buffer.concat(pieces) : first, end };
  }

  /** Returns true if this is the last line of the body. */
  #takes(line: string): boolean {
    if (this.#next === 'trailer') return line === '';
    if (this.#next === 'end') {
      if (line !== '') throw malformed('a chunk is longer than its declared size');
      this.#next = 'size';
      return false;
    }
    const size = chunkLine.exec(line)?.[1];
    if (size === undefined) throw malformed('a chunk has no size');
    this.#left = Number.parseInt(size, 16);
    this.#next = this.#left === 0 ? 'trailer' : 'bytes';
    return false;
  }
}

/** Returns the header names that a Connection header lists. */
export function namesIn(connection: string | undefined): readonly string[] {
  if (connection === undefined) return [];
  return connection.split(',').map((name) => name.trim().toLowerCase());
}

/** Removes the headers that a Connection header lists. */
function without(lines: string, named: readonly string[]): string {
  const names = named.filter((name) => name !== 'close' && !hopByHop.has(name));
  if (names.length === 0) return lines;
  const isKept = (line: string): boolean =>
    !names.includes(line.split(':', 1)[0]?.toLowerCase() ?? '');
  return lines
    .split(/(?<=\n)/)
    .filter(isKept)
    .join('');
}

function malformed(why: string): AnswerError {
  return new AnswerError('E_PROXY_ANSWER', `cannot forward the response: ${why}`);
}
