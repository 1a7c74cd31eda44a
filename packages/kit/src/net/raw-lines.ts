// Accepts non-ASCII bytes in HTTP request lines. Terminals send "/v2/keys/日本" exactly as typed.
// Go's servers accept such bytes, but Node's parser rejects them, so they are percent-encoded
// before they reach it.
//
// This file does not otherwise validate HTTP. It feeds the parser one head or body at a time, and
// relies on the parser to say when a request has ended. If the parser finds a boundary somewhere
// else, the rest of the connection is passed through unchanged.
import { isAscii } from 'node:buffer';
import type { IncomingMessage, Server } from 'node:http';
import type { Socket } from 'node:net';

/** Feeds bytes to Node's parser. Returns the request if its head ended in those bytes. */
type Parse = (bytes: Buffer) => IncomingMessage | undefined;

const blankLine = Buffer.from('\r\n\r\n');
const [lineFeed, carriageReturn] = [10, 13];
const rawByte = /[\x80-\xff]/g;
const nothing = Buffer.alloc(0);

/** Percent-encodes the non-ASCII characters of `text`, in which each character stands for one byte. */
export function encodeRaw(text: string): string {
  return text.replace(rawByte, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`);
}

/**
 * Makes the server accept non-ASCII bytes in every request line. Do not use it on a server with
 * 'upgrade' or 'connect' listeners, because those take over the connection. Returns the name of the
 * event that announces a connection that is ready for HTTP. The event's first listener attaches the
 * parser.
 */
export function takeRawLines(server: Server): 'connection' | 'secureConnection' {
  const event = 'setSecureContext' in server ? 'secureConnection' : 'connection';
  const toNode = server.listeners(event)[0] as (socket: Socket) => void;
  let newest: IncomingMessage | undefined;
  server.prependListener('request', (request) => {
    newest = request;
  });
  server.off(event, toNode);
  server.prependListener(event, (socket: Socket) => {
    toNode.call(server, socket);
    const onData = socket.listeners('data').at(-1) as (bytes: Buffer) => void;
    const lines = new RawLines(socket, (bytes) => {
      newest = undefined;
      onData(bytes);
      return newest;
    });
    socket.off('data', onData);
    socket.on('data', (bytes: Buffer) => lines.take(bytes));
  });
  return event;
}

/** Encodes the request lines of one connection. */
class RawLines {
  readonly #socket: Socket;
  readonly #parse: Parse;
  #isInLine = true;
  /** The last bytes of the current head or chunked body, kept because a blank line may span several packets. */
  #last: Buffer = nothing;
  /** The request whose body is being received. */
  #message: IncomingMessage | undefined;
  /** The number of body bytes still to come, or undefined if the body is chunked. */
  #left: number | undefined;
  /** Set when the parser and this class disagree about where a head or body ends. */
  #isLost = false;

  constructor(socket: Socket, parse: Parse) {
    this.#socket = socket;
    this.#parse = parse;
  }

  take(bytes: Buffer): void {
    let rest = bytes;
    while (rest.length > 0 && !this.#socket.destroyed) {
      if (this.#socket.isPaused()) {
        this.#socket.unshift(rest);
        return;
      }
      rest = rest.subarray(this.#pass(rest));
    }
  }

  /** Feeds the next section of `bytes` to the parser, and returns its length. */
  #pass(bytes: Buffer): number {
    if (this.#isLost) {
      this.#parse(bytes);
      return bytes.length;
    }
    return this.#message === undefined
      ? this.#passHead(bytes)
      : this.#passBody(bytes, this.#message);
  }

  #passHead(bytes: Buffer): number {
    const breaks = this.#last.length === 0 ? countBreaks(bytes) : 0;
    if (breaks > 0) {
      this.#parse(bytes.subarray(0, breaks));
      return breaks;
    }
    const piece = this.#toBlankLine(bytes);
    const message = this.#parse(this.#isInLine ? this.#encodeLine(piece) : piece);
    this.#isLost = this.#last.equals(blankLine) !== (message !== undefined);
    if (message !== undefined) this.#begin(message);
    return piece.length;
  }

  #begin(message: IncomingMessage): void {
    this.#isInLine = true;
    this.#last = nothing;
    if (message.complete) return;
    const length = message.headers['content-length'];
    this.#message = message;
    this.#left = length === undefined ? undefined : Number(length);
  }

  #passBody(bytes: Buffer, message: IncomingMessage): number {
    const piece =
      this.#left === undefined ? this.#toBlankLine(bytes) : bytes.subarray(0, this.#left);
    this.#parse(piece);
    if (this.#left !== undefined) this.#left -= piece.length;
    // A chunked body ends with a blank line, but may also contain blank lines.
    const mayEnd = this.#left === undefined ? this.#last.equals(blankLine) : this.#left === 0;
    this.#isLost = message.complete ? !mayEnd : this.#left === 0;
    if (message.complete) {
      this.#message = undefined;
      this.#last = nothing;
    }
    return piece.length;
  }

  /** Returns `bytes` through the end of the first blank line, or all of them if there is none. Updates `#tail`. */
  #toBlankLine(bytes: Buffer): Buffer {
    const before = this.#last.subarray(-3);
    const seam =
      before.length === 0 ? -1 : Buffer.concat([before, bytes.subarray(0, 3)]).indexOf(blankLine);
    const at = seam < 0 ? bytes.indexOf(blankLine) : seam - before.length;
    const piece = seam < 0 && at < 0 ? bytes : bytes.subarray(0, at + blankLine.length);
    this.#last =
      piece.length < 4 ? Buffer.concat([this.#last, piece]).subarray(-4) : piece.subarray(-4);
    return piece;
  }

  #encodeLine(piece: Buffer): Buffer {
    const end = piece.indexOf(lineFeed);
    const line = end < 0 ? piece : piece.subarray(0, end);
    this.#isInLine = end < 0;
    if (isAscii(line)) return piece;
    const encoded = Buffer.from(encodeRaw(line.toString('latin1')), 'latin1');
    return Buffer.concat([encoded, piece.subarray(line.length)]);
  }
}

/** Counts leading CR and LF bytes, which may precede a request. */
function countBreaks(bytes: Buffer): number {
  let count = 0;
  while (bytes[count] === lineFeed || bytes[count] === carriageReturn) count += 1;
  return count;
}
