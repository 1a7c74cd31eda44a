// How responses and the events of a watch travel between server and client, and how they do in plain HTTP.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { waitForDrain } from '@corral/kit';
import { eventsIn } from '../names/events.js';
import type { WatchEvent } from '../names/events.js';
import type { ApiServer, Sent } from './api-server.js';
import { headersOf } from './headers.js';
import { errorEventOf } from './statuses.js';
import type { Status } from './statuses.js';

/** A watch that the server has responded to. The client knows nothing of that before `start`. */
export interface OpenWatch<Event extends WatchEvent = WatchEvent> {
  readonly code: number;
  /** Throws where the server's connection breaks. */
  readonly events: AsyncIterable<Event>;
  begin(): void;
  send(event: Event): Promise<void>;
  /** Ends the client's watch properly. */
  end(): void;
}

/** `signal` ends the request to the server. */
export interface Transport {
  /** Passes the request and its response on, without a look at them. */
  pass(body: Buffer, gone: AbortSignal): Promise<void>;
  watch(body: Buffer, gone: AbortSignal): Promise<OpenWatch>;
  /** Accepts a watch in place of the server, and ends it with that error as its only event. */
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
