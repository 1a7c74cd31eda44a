// Accepts non-ASCII bytes in HTTP request lines. Command-line clients send "/v2/keys/日本" exactly as
// typed. Go's servers accept such bytes, but Node's parser rejects them, so they are
// percent-encoded before they reach it.
//
// To find the request lines, this file feeds the parser one request head or body at a time, and
// lets the parser say when a request has ended. It does not validate HTTP itself. If the parser
// ends a request at an unexpected position, the rest of the connection is passed through unchanged.
import { isAscii } from 'node:buffer';
import type { IncomingMessage, Server } from 'node:http';
import type { Socket } from 'node:net';

/** Feeds bytes to Node's HTTP parser. Returns the request if these bytes complete its headers. */
type FeedParser = (bytes: Buffer) => IncomingMessage | undefined;

const blankLine = Buffer.from('\r\n\r\n');
const [lineFeed, carriageReturn] = [10, 13];
const nonAsciiPattern = /[\x80-\xff]/g;
const noBytes = Buffer.alloc(0);

/** Percent-encodes the non-ASCII characters of `text`, in which each character stands for one byte. */
export function percentEncodeNonAscii(text: string): string {
  return text.replace(
    nonAsciiPattern,
    (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

/**
 * Makes the server accept non-ASCII bytes in every request line. Do not use it on a server with
 * 'upgrade' or 'connect' listeners, because those take over the connection. Returns the name of the
 * server's event for new connections, whose first listener attaches the HTTP parser.
 */
export function acceptRawRequestLines(server: Server): 'connection' | 'secureConnection' {
  const event = 'setSecureContext' in server ? 'secureConnection' : 'connection';
  const toNodeServer = server.listeners(event)[0] as (socket: Socket) => void;
  let latestRequest: IncomingMessage | undefined;
  server.prependListener('request', (request) => {
    latestRequest = request;
  });
  server.off(event, toNodeServer);
  server.prependListener(event, (socket: Socket) => {
    toNodeServer.call(server, socket);
    const onData = socket.listeners('data').at(-1) as (bytes: Buffer) => void;
    const encoder = new RequestLineEncoder(socket, (bytes) => {
      latestRequest = undefined;
      onData(bytes);
      return latestRequest;
    });
    socket.off('data', onData);
    socket.on('data', (bytes: Buffer) => encoder.write(bytes));
  });
  return event;
}

class RequestLineEncoder {
  readonly #socket: Socket;
  readonly #feedParser: FeedParser;
  #isInRequestLine = true;
  /**
   * The last four bytes of the headers or chunked body so far. They are kept to detect a blank line
   * that is split across packets.
   */
  #tail: Buffer = noBytes;
  #currentRequest: IncomingMessage | undefined;
  /** The number of body bytes still to come, or undefined if the body is chunked. */
  #bodyBytesRemaining: number | undefined;
  /** Set when the parser and this class disagree about where a head or body ends. */
  #isOutOfSync = false;

  constructor(socket: Socket, parse: FeedParser) {
    this.#socket = socket;
    this.#feedParser = parse;
  }

  write(bytes: Buffer): void {
    let rest = bytes;
    while (rest.length > 0 && !this.#socket.destroyed) {
      if (this.#socket.isPaused()) {
        this.#socket.unshift(rest);
        return;
      }
      rest = rest.subarray(this.#feed(rest));
    }
  }

  /** Feeds the next section of `bytes` to the parser, and returns its length. */
  #feed(bytes: Buffer): number {
    if (this.#isOutOfSync) {
      this.#feedParser(bytes);
      return bytes.length;
    }
    return this.#currentRequest === undefined
      ? this.#feedHead(bytes)
      : this.#feedBody(bytes, this.#currentRequest);
  }

  #feedHead(bytes: Buffer): number {
    const breakCount = this.#tail.length === 0 ? countLeadingLineBreaks(bytes) : 0;
    if (breakCount > 0) {
      this.#feedParser(bytes.subarray(0, breakCount));
      return breakCount;
    }
    const chunk = this.#takeThroughBlankLine(bytes);
    const message = this.#feedParser(this.#isInRequestLine ? this.#encodeLine(chunk) : chunk);
    this.#isOutOfSync = this.#tail.equals(blankLine) !== (message !== undefined);
    if (message !== undefined) this.#startBody(message);
    return chunk.length;
  }

  #startBody(message: IncomingMessage): void {
    this.#isInRequestLine = true;
    this.#tail = noBytes;
    if (message.complete) return;
    const length = message.headers['content-length'];
    this.#currentRequest = message;
    this.#bodyBytesRemaining = length === undefined ? undefined : Number(length);
  }

  #feedBody(bytes: Buffer, message: IncomingMessage): number {
    const chunk =
      this.#bodyBytesRemaining === undefined
        ? this.#takeThroughBlankLine(bytes)
        : bytes.subarray(0, this.#bodyBytesRemaining);
    this.#feedParser(chunk);
    if (this.#bodyBytesRemaining !== undefined) this.#bodyBytesRemaining -= chunk.length;
    // Check that the parser ends the body at a possible position: after Content-Length bytes or, if the body is
    // chunked, at a blank line. A chunked body may also continue after a blank line.
    const mayEnd =
      this.#bodyBytesRemaining === undefined
        ? this.#tail.equals(blankLine)
        : this.#bodyBytesRemaining === 0;
    this.#isOutOfSync = message.complete ? !mayEnd : this.#bodyBytesRemaining === 0;
    if (message.complete) {
      this.#currentRequest = undefined;
      this.#tail = noBytes;
    }
    return chunk.length;
  }

  /** Returns `bytes` through the end of the first blank line, or all of them if there is none. Updates `#tail`. */
  #takeThroughBlankLine(bytes: Buffer): Buffer {
    const previousTail = this.#tail.subarray(-3);
    const boundaryIndex =
      previousTail.length === 0
        ? -1
        : Buffer.concat([previousTail, bytes.subarray(0, 3)]).indexOf(blankLine);
    const offset =
      boundaryIndex < 0 ? bytes.indexOf(blankLine) : boundaryIndex - previousTail.length;
    const chunk =
      boundaryIndex < 0 && offset < 0 ? bytes : bytes.subarray(0, offset + blankLine.length);
    this.#tail =
      chunk.length < 4 ? Buffer.concat([this.#tail, chunk]).subarray(-4) : chunk.subarray(-4);
    return chunk;
  }

  #encodeLine(chunk: Buffer): Buffer {
    const end = chunk.indexOf(lineFeed);
    const line = end < 0 ? chunk : chunk.subarray(0, end);
    this.#isInRequestLine = end < 0;
    if (isAscii(line)) return chunk;
    const encoded = Buffer.from(percentEncodeNonAscii(line.toString('latin1')), 'latin1');
    return Buffer.concat([encoded, chunk.subarray(line.length)]);
  }
}

function countLeadingLineBreaks(bytes: Buffer): number {
  let count = 0;
  while (bytes[count] === lineFeed || bytes[count] === carriageReturn) count += 1;
  return count;
}
