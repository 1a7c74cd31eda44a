// The interface for relaying responses and watch events from the server to the client, and its
// plain HTTP implementation.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { waitForDrain } from '@corral/kit';
import { readWatchEvents } from '../requests/watch-events.js';
import type { WatchEvent } from '../requests/watch-events.js';
import type { ApiServerClient, ForwardedRequest } from './api-server-client.js';
import { getEndToEndHeaders } from './headers.js';
import { encodeErrorEvent } from './statuses.js';
import type { Status } from './statuses.js';

/** A watch that the server has responded to. Nothing is sent to the client until `start` is called. */
export interface OpenWatch<Event extends WatchEvent = WatchEvent> {
  readonly code: number;
  /** The events from the server. Iterating throws if the connection to the server breaks. */
  readonly events: AsyncIterable<Event>;
  start(): void;
  send(event: Event): Promise<void>;
  /** Ends the client's watch cleanly. */
  end(): void;
}

/** Relays one request. In each method, `signal` aborts the request to the server. */
export interface Transport {
  /** Forwards the request and its response without inspecting them. */
  forward(body: Buffer, signal: AbortSignal): Promise<void>;
  watch(body: Buffer, signal: AbortSignal): Promise<OpenWatch>;
  /** Accepts a watch on behalf of the server, and ends it with `status` as its only event. */
  failWatch(status: Status): void;
}

export function createHttpTransport(
  response: ServerResponse,
  forwarded: ForwardedRequest,
  server: ApiServerClient,
): Transport {
  return {
    forward: async (body, signal) =>
      forwardResponse(await server.send(forwarded, body, signal), response),
    watch: async (body, signal) =>
      createHttpWatch(await server.send(forwarded, body, signal), response),
    failWatch(status) {
      response.writeHead(200, { 'content-type': 'application/json' });
      response.end(encodeErrorEvent(status, 'json'));
    },
  };
}

export async function forwardResponse(
  upstream: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  response.writeHead(upstream.statusCode ?? 0, getEndToEndHeaders(upstream));
  await pipeline(upstream, response);
}

export function createHttpWatch(upstream: IncomingMessage, response: ServerResponse): OpenWatch {
  const code = upstream.statusCode ?? 0;
  return {
    code,
    events: readWatchEvents(upstream, upstream.headers['content-type'] ?? ''),
    start() {
      response.writeHead(code, getEndToEndHeaders(upstream));
      response.flushHeaders();
    },
    async send({ bytes }) {
      if (!response.write(bytes)) await waitForDrain(response);
    },
    end: () => void response.end(),
  };
}
