// Serves JSON gateway calls over WebSockets, as etcd does with github.com/tmc/grpc-websocket-proxy.
// Each connection carries one call. Its incoming messages form the body of a POST request, and each
// line of the response is sent as one message.
import { createHash } from 'node:crypto';
import { createServer, request as httpRequest } from 'node:http';
import type { ClientRequest, IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { ValueEnd } from '@corral/etcd3';
import { LineSplitter, memoryConnection, takeConnection } from '@corral/kit';
import { sendPlain } from '../../v2/reply.js';
import { FrameError, FrameReader, writeFrame } from './frames.js';
import type { Frame } from './frames.js';

const version = '13';
/** The handshake GUID from RFC 6455, section 1.3. */
const acceptSuffix = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
const lineFeed = Buffer.from('\n');
const protocolError = 1002;
/** The close codes that a client may send (RFC 6455, section 7.4). */
const goodReasons = new Set([1000, 1001, 1002, 1003, 1007, 1008, 1009, 1010, 1011, 1012, 1013]);

/**
 * Accepts or rejects the WebSocket handshake, and passes the connection's call to `handler`. If
 * `isSingleRequest` is set, the call starts as soon as its one request is complete.
 */
export function serveWebSocket(
  request: IncomingMessage,
  response: ServerResponse,
  call: RequestListener,
  takesOne: boolean,
): void {
  const { 'sec-websocket-key': key = '', 'sec-websocket-version': versions = '' } = request.headers;
  const isVersionKnown = versions.split(',').some((one) => one.trim() === version);
  if (request.method !== 'GET' || !isVersionKnown || key === '') {
    const [status, text] =
      request.method === 'GET' ? [400, 'Bad Request'] : [405, 'Method Not Allowed'];
    response.setHeader('Sec-Websocket-Version', version);
    response.shouldKeepAlive = false;
    sendPlain(response, status, `${text}\n`);
    return;
  }
  const protocol = request.headers['sec-websocket-protocol'];
  const socket = takeConnection(request, response, {
    Upgrade: 'websocket',
    Connection: 'Upgrade',
    'Sec-WebSocket-Accept': createHash('sha1')
      .update(key + acceptSuffix)
      .digest('base64'),
    ...(protocol?.startsWith('Bearer') === true ? { 'Sec-WebSocket-Protocol': 'Bearer' } : {}),
  });
  new Conversation(socket, ask(call, tokenOf(request.headers)), takesOne);
}

/**
 * Starts the in-memory POST request that stands in for the WebSocket. Only the token is taken from
 * the handshake's headers.
 */
function ask(call: RequestListener, authorization: string | undefined): ClientRequest {
  const [near, far] = memoryConnection();
  const server = createServer({ requestTimeout: 0, headersTimeout: 0, keepAliveTimeout: 0 }, call);
  server.emit('connection', far);
  const headers = authorization === undefined ? {} : { authorization };
  const post = httpRequest({ createConnection: () => near, method: 'POST', headers });
  // A stream may send responses before it receives its first request.
  post.flushHeaders();
  return post;
}

/** Browsers cannot set custom headers on a WebSocket, so the token comes in a cookie or as a subprotocol. */
function tokenOf(headers: IncomingMessage['headers']): string | undefined {
  const [, cookie] = /(?:^|;) *token="?([^";]*)/.exec(headers.cookie ?? '') ?? [];
  if (cookie !== undefined) return `Bearer ${cookie}`;
  const protocol = headers['sec-websocket-protocol'];
  if (protocol === undefined || protocol === '') return undefined;
  const [, token] = /Bearer,(.*)/.exec(protocol) ?? [];
  return token === undefined ? '' : `Bearer ${token.trim()}`;
}

class Conversation {
  readonly #socket: Socket;
  readonly #post: ClientRequest;
  readonly #frames = new FrameReader();
  /** Finds the end of the request, if the call takes only one. */
  readonly #end: ValueEnd | undefined;

  constructor(socket: Socket, post: ClientRequest, takesOne: boolean) {
    this.#socket = socket;
    this.#post = post;
    this.#end = takesOne ? new ValueEnd() : undefined;
    socket.on('data', (bytes: Buffer) => this.#read(bytes));
    socket.on('end', () => socket.destroy());
    socket.on('close', () => post.destroy());
    post.on('drain', () => socket.resume());
    post.on('error', () => socket.destroy());
    post.on('response', (answer) => this.#passOn(answer));
  }

  #read(bytes: Buffer): void {
    try {
      for (const frame of this.#frames.read(bytes)) {
        this.#take(frame);
        if (this.#socket.writableEnded) return;
      }
    } catch (error) {
      if (!(error instanceof FrameError)) throw error;
      this.#close(protocolError, error.message);
    }
  }

  #take(frame: Frame): void {
    if (frame.kind === 'ping') this.#socket.write(writeFrame('pong', frame.payload));
    else if (frame.kind === 'close') this.#answerClose(frame.payload);
    else if (frame.kind === 'message') {
      this.#say(frame.part);
      if (frame.isLast) this.#say(lineFeed);
    }
  }

  #say(part: Buffer): void {
    const post = this.#post;
    if (post.writableEnded) return;
    const end = this.#end?.find(part.toString('latin1'));
    if (end !== undefined) post.end(part.subarray(0, end));
    else if (part.length > 0 && !post.write(part)) this.#socket.pause();
  }

  #answerClose(payload: Buffer): void {
    if (payload.length < 2) {
      this.#close();
      return;
    }
    const code = payload.readUInt16BE();
    const isGood = goodReasons.has(code) || (code >= 3000 && code <= 4999);
    if (isGood) this.#close(code);
    else this.#close(protocolError, `bad close code ${code}`);
  }

  /** Sends a close frame and closes the connection. */
  #close(code?: number, why = ''): void {
    const payload = Buffer.alloc(code === undefined ? 0 : 2);
    if (code !== undefined) payload.writeUInt16BE(code);
    this.#socket.write(writeFrame('close', Buffer.concat([payload, Buffer.from(why)])));
    this.#socket.destroySoon();
  }

  /**
   * Sends each line of the response as a message. When the response ends, closes the connection
   * without a close frame.
   */
  #passOn(answer: IncomingMessage): void {
    const socket = this.#socket;
    const lines = new LineSplitter(Infinity);
    const send = (text: string): void => {
      if (text === '' || !socket.writable) return;
      if (!socket.write(writeFrame('text', Buffer.from(text)))) answer.pause();
    };
    socket.on('drain', () => answer.resume());
    answer.on('data', (piece: Buffer) => {
      for (const { text } of lines.push(piece)) send(text);
    });
    answer.on('end', () => {
      send(lines.rest());
      socket.destroySoon();
    });
    answer.on('error', () => socket.destroy());
  }
}
