// Serves JSON gateway calls over WebSockets, as etcd does with github.com/tmc/grpc-websocket-proxy.
// Each connection carries one call. Its incoming messages form the body of a POST request, and each
// line of the response is sent as one message.
import { createHash } from 'node:crypto';
import { createServer, request as httpRequest } from 'node:http';
import type { ClientRequest, IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { JsonValueScanner } from '@corral/v3-protocol';
import { LineSplitter, createMemoryConnection, hijackConnection } from '@corral/kit';
import { sendPlainError } from '../../v2/http/responses.js';
import { FrameError, FrameReader, encodeFrame } from './frames.js';
import type { Frame } from './frames.js';

const protocolVersion = '13';
/** The handshake GUID from RFC 6455, section 1.3. */
const handshakeGuid = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
const lineFeed = Buffer.from('\n');
const protocolErrorCode = 1002;
/** The close codes that a client may send (RFC 6455, section 7.4). */
const validCloseCodes = new Set([1000, 1001, 1002, 1003, 1007, 1008, 1009, 1010, 1011, 1012, 1013]);

/**
 * Accepts or rejects the WebSocket handshake, and passes the connection's call to `handler`. If
 * `isSingleRequest` is set, the call starts as soon as its one request is complete.
 */
export function serveWebSocket(
  request: IncomingMessage,
  response: ServerResponse,
  handler: RequestListener,
  isSingleRequest: boolean,
): void {
  const { 'sec-websocket-key': key = '', 'sec-websocket-version': versions = '' } = request.headers;
  const isVersionKnown = versions.split(',').some((offered) => offered.trim() === protocolVersion);
  if (request.method !== 'GET' || !isVersionKnown || key === '') {
    const [status, text] =
      request.method === 'GET' ? [400, 'Bad Request'] : [405, 'Method Not Allowed'];
    response.setHeader('Sec-Websocket-Version', protocolVersion);
    response.shouldKeepAlive = false;
    sendPlainError(response, status, `${text}\n`);
    return;
  }
  const protocol = request.headers['sec-websocket-protocol'];
  const socket = hijackConnection(request, response, {
    Upgrade: 'websocket',
    Connection: 'Upgrade',
    'Sec-WebSocket-Accept': createHash('sha1')
      .update(key + handshakeGuid)
      .digest('base64'),
    ...(protocol?.startsWith('Bearer') === true ? { 'Sec-WebSocket-Protocol': 'Bearer' } : {}),
  });
  new WebSocketSession(
    socket,
    startGatewayRequest(handler, extractAuthorization(request.headers)),
    isSingleRequest,
  );
}

/**
 * Starts the in-memory POST request through which a WebSocket's messages reach the gateway. Of the
 * handshake's headers, only the auth token is forwarded.
 */
function startGatewayRequest(
  handler: RequestListener,
  authorization: string | undefined,
): ClientRequest {
  const [clientSide, serverSide] = createMemoryConnection();
  const server = createServer(
    { requestTimeout: 0, headersTimeout: 0, keepAliveTimeout: 0 },
    handler,
  );
  server.emit('connection', serverSide);
  const headers = authorization === undefined ? {} : { authorization };
  const gatewayRequest = httpRequest({
    createConnection: () => clientSide,
    method: 'POST',
    headers,
  });
  // Send the headers now, because a stream may respond before it receives its first request.
  gatewayRequest.flushHeaders();
  return gatewayRequest;
}

/** Browsers cannot set custom headers on a WebSocket, so the token comes in a cookie or as a subprotocol. */
function extractAuthorization(headers: IncomingMessage['headers']): string | undefined {
  const [, cookie] = /(?:^|;) *token="?([^";]*)/.exec(headers.cookie ?? '') ?? [];
  if (cookie !== undefined) return `Bearer ${cookie}`;
  const protocol = headers['sec-websocket-protocol'];
  if (protocol === undefined || protocol === '') return undefined;
  const [, token] = /Bearer,(.*)/.exec(protocol) ?? [];
  return token === undefined ? '' : `Bearer ${token.trim()}`;
}

class WebSocketSession {
  readonly #socket: Socket;
  readonly #gatewayRequest: ClientRequest;
  readonly #frameReader = new FrameReader();
  /** Finds the end of the JSON request. It is set only for calls that take a single request. */
  readonly #requestScanner: JsonValueScanner | undefined;

  constructor(socket: Socket, gatewayRequest: ClientRequest, isSingleRequest: boolean) {
    this.#socket = socket;
    this.#gatewayRequest = gatewayRequest;
    this.#requestScanner = isSingleRequest ? new JsonValueScanner() : undefined;
    socket.on('data', (bytes: Buffer) => this.#read(bytes));
    socket.on('end', () => socket.destroy());
    socket.on('close', () => gatewayRequest.destroy());
    gatewayRequest.on('drain', () => socket.resume());
    gatewayRequest.on('error', () => socket.destroy());
    gatewayRequest.on('response', (response) => this.#relayResponse(response));
  }

  #read(bytes: Buffer): void {
    try {
      for (const frame of this.#frameReader.read(bytes)) {
        this.#handleFrame(frame);
        if (this.#socket.writableEnded) return;
      }
    } catch (error) {
      if (!(error instanceof FrameError)) throw error;
      this.#close(protocolErrorCode, error.message);
    }
  }

  #handleFrame(frame: Frame): void {
    if (frame.kind === 'ping') this.#socket.write(encodeFrame('pong', frame.payload));
    else if (frame.kind === 'close') this.#handleClose(frame.payload);
    else if (frame.kind === 'message') {
      this.#forward(frame.chunk);
      if (frame.isLast) this.#forward(lineFeed);
    }
  }

  #forward(chunk: Buffer): void {
    const gatewayRequest = this.#gatewayRequest;
    if (gatewayRequest.writableEnded) return;
    const end = this.#requestScanner?.find(chunk.toString('latin1'));
    if (end !== undefined) gatewayRequest.end(chunk.subarray(0, end));
    else if (chunk.length > 0 && !gatewayRequest.write(chunk)) this.#socket.pause();
  }

  #handleClose(payload: Buffer): void {
    if (payload.length < 2) {
      this.#close();
      return;
    }
    const code = payload.readUInt16BE();
    const isValid = validCloseCodes.has(code) || (code >= 3000 && code <= 4999);
    if (isValid) this.#close(code);
    else this.#close(protocolErrorCode, `bad close code ${code}`);
  }

  #close(code?: number, reason = ''): void {
    const payload = Buffer.alloc(code === undefined ? 0 : 2);
    if (code !== undefined) payload.writeUInt16BE(code);
    this.#socket.write(encodeFrame('close', Buffer.concat([payload, Buffer.from(reason)])));
    this.#socket.destroySoon();
  }

  /**
   * Sends each line of the response as a message. When the response ends, closes the connection
   * without a close frame.
   */
  #relayResponse(response: IncomingMessage): void {
    const socket = this.#socket;
    const lines = new LineSplitter(Infinity);
    const send = (text: string): void => {
      if (text === '' || !socket.writable) return;
      if (!socket.write(encodeFrame('text', Buffer.from(text)))) response.pause();
    };
    socket.on('drain', () => response.resume());
    response.on('data', (chunk: Buffer) => {
      for (const { text } of lines.push(chunk)) send(text);
    });
    response.on('end', () => {
      send(lines.rest());
      socket.destroySoon();
    });
    response.on('error', () => socket.destroy());
  }
}
