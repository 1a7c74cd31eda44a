// Incrementally parses the HTTP responses of members (RFC 9112, sections 6 and 7.1).
import { CodedError } from '@corral/kit';

export class MalformedResponseError extends CodedError<'E_PROXY_ANSWER'> {}

export type ResponseChunk = {
  /** Present only in the chunk that completes the head. */
  readonly head: ResponseHead | undefined;
  readonly body: Buffer;
  readonly isLast: boolean;
};

export type ResponseHead = {
  readonly status: number;
  /** The header lines, each ending in CRLF, without hop-by-hop headers. */
  readonly lines: string;
  readonly length: string | undefined;
};

/** Headers that apply to a single connection and are not forwarded (RFC 9110, 7.6.1). */
export const hopByHopHeaders: ReadonlySet<string> = new Set([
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

/**
 * Whether the response has the status and length of Go's "404 page not found", which etcd sends for
 * an unknown path.
 */
export function mayBeUnknownPath({ status, length }: ResponseHead): boolean {
  return status === 404 && length === String('404 page not found\n'.length);
}

const headEnd = Buffer.from('\r\n\r\n');
const headBytesMax = 1024 * 1024;
/** Matches an interim (1xx) response, which is skipped because the final response follows it (RFC 9110, 15.2). */
const interimStatusPattern = /^HTTP\/1\.1 1(?!01)\d\d(?: |\r)/;
const statusLinePattern = /^HTTP\/1\.([01]) ([2-5]\d\d)(?: .*)?$/;
/** Matches a valid header line. It allows only the characters that Node's server also allows. */
const headerLinePattern = /^([!#$%&'*+.^_`|~\w-]+):[\t -~\x80-\xff]*$/;
const chunkSizePattern = /^([0-9a-f]{1,12})[ \t]*(?:;[^\r\n]*)?$/i;
const noBytes: Buffer = Buffer.alloc(0);
const lineFeed = 10;

export class ResponseParser {
  /** The bytes that followed the end of the response. */
  rest = noBytes;
  readonly #hasBody: boolean;
  #partialHead = noBytes;
  #hasHead = false;
  /** The number of body bytes still to come, or Infinity if the body lasts until the connection closes. */
  #bytesRemaining = 0;
  #chunkedDecoder: ChunkedDecoder | undefined;
  #isKeepAlive = true;

  constructor(method: string) {
    this.#hasBody = method !== 'HEAD';
  }

  /** Whether closing the connection marks the end of the response. */
  get endsAtClose(): boolean {
    return this.#bytesRemaining === Infinity;
  }

  get isKeepAlive(): boolean {
    return this.#isKeepAlive;
  }

  /** Parses the next bytes of the response. Throws `MalformedResponseError` if they are invalid. */
  read(bytes: Buffer): ResponseChunk {
    if (this.#hasHead) return this.#readBody(undefined, bytes);
    const buffered =
      this.#partialHead.length === 0 ? bytes : Buffer.concat([this.#partialHead, bytes]);
    const end = buffered.indexOf(headEnd);
    if (end < 0) {
      if (buffered.length > headBytesMax) throw malformedError('its headers are too long');
      this.#partialHead = buffered;
      return { head: undefined, body: noBytes, isLast: false };
    }
    if (interimStatusPattern.test(buffered.toString('latin1', 0, 16))) {
      this.#partialHead = noBytes;
      return this.read(buffered.subarray(end + headEnd.length));
    }
    this.#hasHead = true;
    const head = this.#readHead(buffered.toString('latin1', 0, end));
    return this.#readBody(head, buffered.subarray(end + headEnd.length));
  }

  #readBody(head: ResponseHead | undefined, bytes: Buffer): ResponseChunk {
    if (this.#chunkedDecoder !== undefined) {
      const { body, end } = this.#chunkedDecoder.read(bytes);
      if (end !== undefined) this.rest = bytes.subarray(end);
      return { head, body, isLast: end !== undefined };
    }
    const body = bytes.subarray(0, this.#bytesRemaining);
    this.#bytesRemaining -= body.length;
    if (body.length < bytes.length) this.rest = bytes.subarray(body.length);
    return { head, body, isLast: this.#bytesRemaining === 0 };
  }

  #readHead(text: string): ResponseHead {
    const [statusLine = '', ...lines] = text.split('\r\n');
    const [, version, code = ''] = statusLinePattern.exec(statusLine) ?? [];
    if (version === undefined) throw malformedError('its status line is invalid or unsupported');
    let forwardedLines = '';
    const connectionHeaders = new Map<string, string>();
    for (const line of lines) {
      const name = headerLinePattern.exec(line)?.[1]?.toLowerCase();
      if (name === undefined) throw malformedError('a header is malformed');
      const isHopByHop = hopByHopHeaders.has(name);
      if (!isHopByHop) forwardedLines += `${line}\r\n`;
      if (!isHopByHop && name !== 'content-length') continue;
      const value = line.slice(name.length + 1).trim();
      const previous = connectionHeaders.get(name);
      connectionHeaders.set(name, previous === undefined ? value : `${previous}, ${value}`);
    }
    const connectionOptions = parseConnectionHeader(connectionHeaders.get('connection'));
    const length = connectionHeaders.get('content-length');
    this.#isKeepAlive = version === '1' && !connectionOptions.includes('close');
    this.#selectFraming(Number(code), length, connectionHeaders.get('transfer-encoding'));
    return {
      status: Number(code),
      lines: removeHeaders(forwardedLines, connectionOptions),
      length,
    };
  }

  #selectFraming(
    status: number,
    length: string | undefined,
    transferEncoding: string | undefined,
  ): void {
    if (!this.#hasBody || status === 204 || status === 304) return;
    if (transferEncoding !== undefined) {
      if (transferEncoding.toLowerCase() !== 'chunked' || length !== undefined)
        throw malformedError('its Transfer-Encoding is unsupported');
      this.#chunkedDecoder = new ChunkedDecoder();
    } else if (length !== undefined) {
      if (!/^\d{1,15}$/.test(length)) throw malformedError('its Content-Length is not a number');
      this.#bytesRemaining = Number(length);
    } else {
      this.#bytesRemaining = Infinity;
      this.#isKeepAlive = false;
    }
  }
}

class ChunkedDecoder {
  /** What is expected next: a chunk's size, its data, the CRLF after the data, or the trailer. */
  #state: 'size' | 'bytes' | 'end' | 'trailer' = 'size';
  #bytesRemaining = 0;
  #line = '';

  /** Decodes `bytes`. If the body ends within them, `end` is the offset after its last byte. */
  read(bytes: Buffer): { readonly body: Buffer; readonly end: number | undefined } {
    const chunks: Buffer[] = [];
    let end: number | undefined;
    for (let offset = 0; offset < bytes.length && end === undefined;) {
      if (this.#state === 'bytes') {
        const chunk = bytes.subarray(offset, offset + this.#bytesRemaining);
        chunks.push(chunk);
        offset += chunk.length;
        this.#bytesRemaining -= chunk.length;
        if (this.#bytesRemaining === 0) this.#state = 'end';
        continue;
      }
      const lineEnd = bytes.indexOf(lineFeed, offset) + 1;
      this.#line += bytes.toString('latin1', offset, lineEnd === 0 ? bytes.length : lineEnd);
      if (this.#line.length > headBytesMax) throw malformedError('a line is too long');
      if (lineEnd === 0) break;
      offset = lineEnd;
      const line = this.#line;
      this.#line = '';
      if (!line.endsWith('\r\n')) throw malformedError('a line does not end with CRLF');
      if (this.#consumeLine(line.slice(0, -2))) end = offset;
    }
    const [first = noBytes] = chunks;
    return { body: chunks.length > 1 ? Buffer.concat(chunks) : first, end };
  }

  /** Returns true if this is the last line of the body. */
  #consumeLine(line: string): boolean {
    if (this.#state === 'trailer') return line === '';
    if (this.#state === 'end') {
      if (line !== '') throw malformedError('a chunk is longer than its declared size');
      this.#state = 'size';
      return false;
    }
    const size = chunkSizePattern.exec(line)?.[1];
    if (size === undefined) throw malformedError('a chunk has no size');
    this.#bytesRemaining = Number.parseInt(size, 16);
    this.#state = this.#bytesRemaining === 0 ? 'trailer' : 'bytes';
    return false;
  }
}

export function parseConnectionHeader(connection: string | undefined): readonly string[] {
  if (connection === undefined) return [];
  return connection.split(',').map((name) => name.trim().toLowerCase());
}

function removeHeaders(lines: string, connectionOptions: readonly string[]): string {
  const names = connectionOptions.filter((name) => name !== 'close' && !hopByHopHeaders.has(name));
  if (names.length === 0) return lines;
  const isKept = (line: string): boolean =>
    !names.includes(line.split(':', 1)[0]?.toLowerCase() ?? '');
  return lines
    .split(/(?<=\n)/)
    .filter(isKept)
    .join('');
}

function malformedError(reason: string): MalformedResponseError {
  return new MalformedResponseError('E_PROXY_ANSWER', `cannot forward the response: ${reason}`);
}
