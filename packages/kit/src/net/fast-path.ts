// A fast path, ahead of Node's HTTP parser, for the key requests that make up nearly all load: a
// complete GET, PUT, POST or DELETE with common headers. Any other request, including one that is
// fragmented or looks unusual, goes to Node's server with the connection's bytes unchanged. The
// fast path never rejects a request and never guesses.
import type { IncomingHttpHeaders, Server } from 'node:http';
import type { Socket } from 'node:net';
import { percentEncodeNonAscii, acceptRawRequestLines } from './raw-request-lines.js';

/** A complete /v2/keys request, as it was received. */
export type FastPathRequest = {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly url: string;
  /** Shared by all requests that have identical headers. */
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  /** The total size of the request in bytes. */
  readonly length: number;
  readonly socket: Socket;
};

type ParsedHead = { readonly headers: IncomingHttpHeaders; readonly bodyBytes: number };

const headEnd = Buffer.from('\r\n\r\n');
const headBytesMax = 8 * 1024;
/** The number of distinct header blocks to cache. A client usually sends the same headers with every request. */
const cachedHeadsMax = 1_000;
const requestLinePattern = /^(GET|PUT|POST|DELETE) (\/v2\/keys[!-~\x80-\xff]*) HTTP\/1\.1$/;
/**
 * Matches the header lines that the fast path accepts. Of these headers, only Connection and
 * Content-Length affect parsing, and `parseHead` checks both.
 */
const headerLinePattern =
  /^(host|user-agent|accept|accept-encoding|accept-language|content-type|content-length|connection|authorization|via|x-[a-z-]+): ?([!-~](?:[ -~]*[!-~])?)$/i;
const noBody = Buffer.alloc(0);

export class FastPathParser {
  readonly #headCache = new Map<string, ParsedHead | undefined>();

  /**
   * Parses the request at the start of `bytes`, if it is complete and eligible for the fast path.
   * More requests may follow it.
   */
  read(bytes: Buffer, socket: Socket): FastPathRequest | undefined {
    const end = bytes.indexOf(headEnd);
    if (end < 0 || end > headBytesMax) return undefined;
    const text = bytes.toString('latin1', 0, end);
    const lineEnd = text.indexOf('\r\n');
    if (lineEnd < 0) return undefined;
    const [, method, url] = requestLinePattern.exec(text.slice(0, lineEnd)) ?? [];
    if (method === undefined || url === undefined) return undefined;
    const head = this.#getHead(text.slice(lineEnd + 2));
    const bodyStart = end + headEnd.length;
    if (head === undefined) return undefined;
    const length = bodyStart + head.bodyBytes;
    if (bytes.length < length || (method === 'GET' && head.bodyBytes > 0)) return undefined;
    return {
      method: method as FastPathRequest['method'],
      url: percentEncodeNonAscii(url),
      headers: head.headers,
      body: head.bodyBytes === 0 ? noBody : bytes.subarray(bodyStart, length),
      length,
      socket,
    };
  }

  #getHead(block: string): ParsedHead | undefined {
    const cached = this.#headCache.get(block);
    if (cached !== undefined || this.#headCache.has(block)) return cached;
    const head = parseHead(block);
    if (this.#headCache.size >= cachedHeadsMax) this.#headCache.clear();
    this.#headCache.set(block, head);
    return head;
  }
}

/**
 * Passes each new connection to `onConnection` before the HTTP server sees it (after the TLS
 * handshake, if any). The callback can hand the connection to the server with `toNodeServer`. Also
 * makes the server accept non-ASCII bytes in request lines, as the fast path does.
 */
export function interceptConnections(
  server: Server,
  onConnection: (socket: Socket, toNodeServer: (socket: Socket) => void) => void,
): void {
  const event = acceptRawRequestLines(server);
  const toNodeServer = server.listeners(event)[0] as (socket: Socket) => void;
  server.off(event, toNodeServer);
  server.prependListener(event, (socket: Socket) => {
    onConnection(socket, (connection) => toNodeServer.call(server, connection));
  });
}

/**
 * Passes a connection to Node's server, together with `bytes` that were already read from it. The
 * previous reader must have removed its listeners.
 */
export function passToNodeServer(
  socket: Socket,
  bytes: Buffer,
  toNodeServer: (socket: Socket) => void,
): void {
  socket.pause();
  socket.unshift(bytes);
  toNodeServer(socket);
  socket.resume();
}

function parseHead(block: string): ParsedHead | undefined {
  const headers: IncomingHttpHeaders = {};
  for (const line of block.split('\r\n')) {
    const [, name = '', value = ''] = headerLinePattern.exec(line) ?? [];
    const key = name.toLowerCase();
    if (key === '' || headers[key] !== undefined) return undefined;
    headers[key] = value;
  }
  const { host, connection = 'keep-alive', 'content-length': length = '0' } = headers;
  if (host === undefined || connection.toLowerCase() !== 'keep-alive') return undefined;
  return /^\d{1,9}$/.test(length) ? { headers, bodyBytes: Number(length) } : undefined;
}
