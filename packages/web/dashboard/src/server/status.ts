// The status route and the event stream.
import type { ClusterUpdate } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { StatusResponse } from './api-types.js';
import { sendEvents } from './event-stream.js';
import type { StreamMessage } from './event-stream.js';
import type { ClusterSource } from './cluster-source.js';

/** The stream ends if the daemon is silent for this long, because its last status is then stale. */
const silenceMsMax = 10_000;

export function statusRoutes(app: FastifyInstance, source: ClusterSource, clock: Clock): void {
  app.get('/api/v1/status', () => readStatus(source));
  app.get('/api/v1/events', (request, reply) => {
    const after = parseLastEventId(request);
    // The daemon's stream cannot be paused, so a slow client is disconnected.
    const options = { clock, whenFull: 'end' } as const;
    return sendEvents(reply, options, (signal) =>
      toMessages(source.watch({ after, signal, silenceMsMax })),
    );
  });
}

export async function readStatus(source: ClusterSource): Promise<StatusResponse> {
  const [status, faults] = await Promise.all([source.status(), source.faults()]);
  return { status, faults };
}

async function* toMessages(updates: AsyncIterable<ClusterUpdate>): AsyncGenerator<StreamMessage> {
  for await (const update of updates) {
    if (update.kind === 'event') yield { data: update, id: update.resume ?? update.event.id };
    else
      yield update.kind === 'missed'
        ? { data: update }
        : { data: update, coalesceKey: update.kind };
  }
}

/**
 * Returns the event ID to resume after. The header takes precedence, because a reconnecting browser
 * sends Last-Event-ID but reuses the original URL.
 */
function parseLastEventId({ headers, query }: FastifyRequest): number | undefined {
  const value = headers['last-event-id'] ?? (query as { readonly after?: unknown }).after;
  if (value === undefined || value === '') return undefined;
  if (typeof value === 'string' && /^\d{1,15}$/.test(value)) return Number(value);
  const quoted = JSON.stringify(value).slice(0, 100);
  throw new ClusterError('E_USAGE', `after=${quoted} is not an event ID`);
}
