// Relays watches over WebSocket, which the fabric8 client uses. Each message is one event: text for
// JSON, binary for other encodings.
import type { IncomingMessage } from 'node:http';
import { isWebSocketRequest } from '@corral/kit';
import { WebSocket, WebSocketServer, createWebSocketStream } from 'ws';
import { parseMessageEvent } from '../requests/watch-events.js';
import type { WatchEvent } from '../requests/watch-events.js';
import { parseRequest } from '../requests/api-request.js';
import type { ApiServerClient, ForwardedRequest } from './api-server-client.js';
import { getFirstHeader } from './headers.js';
import type { Headers } from './headers.js';
import { encodeErrorEvent } from './statuses.js';
import { createHttpWatch } from './transport.js';
import type { OpenWatch, Transport } from './transport.js';
import { tunnel } from './tunnel.js';
import type { Upgrade } from './tunnel.js';

type Message = WatchEvent & { readonly isBinary: boolean };

/**
 * The prefix of a WebSocket subprotocol that carries a bearer token. The API server accepts tokens in this form
 * because browsers cannot set the Authorization header.
 */
const bearerPrefix = 'base64url.bearer.authorization.k8s.io.';
const httpToken = /^[\w!#$%&'*+.^`|~-]+$/;
/**
 * WebSocket close codes (RFC 6455, 7.4.1). `noStatus` (a close frame without a code) and `abnormal`
 * (no close frame) are only reported locally, and never sent.
 */
const closeCodes = { normal: 1000, noStatus: 1005, abnormal: 1006 };
/**
 * Turns off compression and the message size limit. An API server uses no compression, and limits the size of
 * objects itself.
 */
const socketOptions = { perMessageDeflate: false, maxPayload: 0 };
/** The maximum size of a message from the client. It is generous, since the client of a watch has nothing to send. */
const clientMessageBytesMax = 64 * 1024 * 1024;

/**
 * Whether the request is a watch with a well-formed WebSocket handshake. A malformed handshake is tunneled
 * instead, so that the API server rejects it with its own error.
 */
export function isWebSocketWatch(request: IncomingMessage, forwarded: ForwardedRequest): boolean {
  const { method, target, headers } = forwarded;
  const apiRequest = parseRequest(method, target);
  const protocols = getProtocols(headers);
  return (
    apiRequest?.verb === 'watch' &&
    apiRequest.subresource === undefined &&
    isWebSocketRequest(request) &&
    headers['sec-websocket-version'] === '13' &&
    headers['sec-websocket-key'] !== undefined &&
    protocols.every((protocol, i) => httpToken.test(protocol) && protocols.indexOf(protocol) === i)
  );
}

export function findProtocolToken(headers: Headers): string | undefined {
  const bearer = getProtocols(headers).find((protocol) => protocol.startsWith(bearerPrefix));
  return bearer && Buffer.from(bearer.slice(bearerPrefix.length), 'base64url').toString();
}

export function createWebSocketTransport(
  upgrade: Upgrade,
  forwarded: ForwardedRequest,
  server: ApiServerClient,
): Transport {
  return {
    forward() {
      tunnel(upgrade, forwarded, server);
      return Promise.resolve();
    },
    watch: (_, signal) => openWatch(upgrade, connect(forwarded, server, signal)),
    failWatch(status) {
      const protocol = getProtocols(forwarded.headers).find(
        (offered) => !offered.startsWith(bearerPrefix),
      );
      const binary = /^[^,]*protobuf/.test(getFirstHeader(forwarded.headers, 'accept') ?? '');
      const client = accept(upgrade, protocol);
      client?.send(encodeErrorEvent(status, binary ? 'protobuf' : 'json'), { binary });
      client?.close(closeCodes.normal);
    },
  };
}

function getProtocols(headers: Headers): string[] {
  const lists = [headers['sec-websocket-protocol'] ?? []].flat();
  return lists.flatMap((list) => list.split(',')).map((protocol) => protocol.trim());
}

function connect(
  forwarded: ForwardedRequest,
  server: ApiServerClient,
  signal: AbortSignal,
): WebSocket {
  // Drop the client's handshake headers, because the upstream connection does its own handshake.
  const forwardedHeaders = Object.entries(forwarded.headers).filter(
    ([name]) => !name.startsWith('sec-websocket-'),
  );
  const { host, port, agent, headers } = server.buildRequestOptions(
    { ...forwarded, headers: Object.fromEntries(forwardedHeaders) },
    {},
  );
  const upstream = new WebSocket(`wss://${host}:${port}`, getProtocols(forwarded.headers), {
    ...socketOptions,
    agent,
    headers,
    finishRequest(request) {
      // Set the path here, because the `WebSocket` constructor would normalize it if it were part
      // of the URL.
      request.path = forwarded.target;
      request.end();
    },
  });
  if (signal.aborted) upstream.terminate();
  signal.addEventListener('abort', () => upstream.terminate());
  return upstream;
}

function openWatch(upgrade: Upgrade, upstream: WebSocket): Promise<OpenWatch> {
  return new Promise((resolve, reject) => {
    upstream.on('error', (cause) => reject(createConnectionError(cause)));
    upstream.once('unexpected-response', (_, rejection) => {
      resolve(createHttpWatch(rejection, upgrade.response));
    });
    upstream.once('open', () => resolve(relay(upgrade, upstream)));
  });
}

function relay(upgrade: Upgrade, upstream: WebSocket): OpenWatch<Message> {
  // Start reading now, because the first events may have arrived with the handshake. Text messages
  // arrive as strings.
  const messages = createWebSocketStream(upstream, { readableObjectMode: true });
  // Prevent an unhandled 'error' event before the first read. The loop in `events` still gets the
  // error.
  messages.on('error', () => undefined);
  let client: WebSocket | undefined;
  let serverClose: { readonly code: number; readonly reason?: Buffer } | undefined;
  upstream.once('close', (code, reason) => (serverClose = { code, reason }));
  let finalClose: NonNullable<typeof serverClose> = { code: closeCodes.normal };

  async function* events(): AsyncGenerator<Message> {
    try {
      for await (const message of messages as AsyncIterable<Buffer | string>) {
        const isBinary = typeof message !== 'string';
        yield {
          ...parseMessageEvent(isBinary ? message : Buffer.from(message), isBinary),
          isBinary,
        };
      }
    } catch (cause) {
      throw createConnectionError(cause);
    }
    if (serverClose === undefined || serverClose.code === closeCodes.abnormal)
      throw createConnectionError();
    // Pass on the server's close code. A watch that a fault has ended never gets here.
    finalClose = serverClose;
  }

  return {
    code: 101,
    events: events(),
    start: () => void (client = accept(upgrade, upstream.protocol)),
    send: ({ bytes, isBinary }) =>
      new Promise((resolve) => {
        if (client === undefined) resolve();
        else client.send(bytes, { binary: isBinary }, () => resolve());
      }),
    end() {
      if (finalClose.code === closeCodes.noStatus) client?.close();
      else client?.close(finalClose.code, finalClose.reason);
    },
  };
}

/**
 * Completes the client's handshake. Returns undefined if the client has disconnected or its key was
 * invalid. `ws` responds to pings itself.
 */
function accept({ request, head }: Upgrade, protocol: string | undefined): WebSocket | undefined {
  const handleProtocols = (): string | false => protocol || false;
  let client: WebSocket | undefined;
  new WebSocketServer({
    ...socketOptions,
    maxPayload: clientMessageBytesMax,
    noServer: true,
    handleProtocols,
  }).handleUpgrade(
    request,
    request.socket,
    head,
    (accepted) => (client = accepted.on('error', () => undefined)),
  );
  return client;
}

/**
 * Creates the error for a failed connection to the API server. Its code, ECONNRESET, makes it count as a lost
 * connection and not as a bug in the proxy.
 */
function createConnectionError(cause?: unknown): Error {
  const error = new Error('the WebSocket connection to the API server failed', { cause });
  return Object.assign(error, { code: 'ECONNRESET' });
}
