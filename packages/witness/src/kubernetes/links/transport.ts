// The interface for relaying responses and watch events from the server to the client, and its
// plain HTTP implementation.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { waitForDrain } from '@corral/kit';
import { eventsIn } from '../names/events.js';
import type { WatchEvent } from '../names/events.js';
import type { ApiServer, Sent } from './api-server.js';
import { headersOf } from './headers.js';
import { errorEventOf } from './statuses.js';
import type { Status } from './statuses.js';

/** A watch that the server has responded to. Nothing is sent to the client until `start` is called. */
export interface OpenWatch<Event extends WatchEvent = WatchEvent> {
  readonly code: number;
  /** Iterating throws if the connection to the server breaks. */
  readonly events: AsyncIterable<Event>;
  begin(): void;
  send(event: Event): Promise<void>;
  /** Ends the client's watch cleanly. */
  end(): void;
}

/** Relays one request. In each method, `signal` aborts the request to the server. */
export interface Transport {
  /** Forwards the request and its response without inspecting them. */
  pass(body: Buffer, gone: AbortSignal): Promise<void>;
  watch(body: Buffer, gone: AbortSignal): Promise<OpenWatch>;
  /** Accepts a watch on behalf of the server, and ends it with `status` as its only event. */
  failWatch(status: Status): void;
}

export function overHttp(response: ServerResponse, sent: Sent, server: ApiServer): Transport {
  return {
    pass: async (body, gone) => forward(await server.send(sent, body, gone), response),
    watch: async (body, gone) => httpWatchOf(await server.send(sent, body, gone), response),
    failWatch(status) {
      response.writeHead(200, { 'content-type': 'application/json' });
      response.end(errorEventOf(status, 'json'));
    },
  };
}

export async function forward(answer: IncomingMessage, response: ServerResponse): Promise<void> {
  response.writeHead(answer.statusCode ?? 0, headersOf(answer));
  await pipeline(answer, response);
}

export function httpWatchOf(answer: IncomingMessage, response: ServerResponse): OpenWatch {
  const code = answer.statusCode ?? 0;
  return {
    code,
    events: eventsIn(answer, answer.headers['content-type'] ?? ''),
    begin() {
      response.writeHead(code, headersOf(answer));
      response.flushHeaders();
    },
    async send({ bytes }) {
      if (!response.write(bytes)) await waitForDrain(response);
    },
    end: () => void response.end(),
  };
}
