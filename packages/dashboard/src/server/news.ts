// The status route and the event stream.
import type { ClusterNews } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { Standing } from './wire.js';
import { sendEvents } from './event-stream.js';
import type { Message } from './event-stream.js';
import type { Source } from './source.js';

export function newsRoutes(app: FastifyInstance, source: Source, clock: Clock): void {
  app.get('/api/v1/status', () => standing(source));
  app.get('/api/v1/events', (request, reply) => {
    const after = lastEvent(request);
    // The daemon's stream cannot be paused, so a slow client is disconnected.
    const options = { clock, whenFull: 'end' } as const;
    return sendEvents(reply, options, (signal) => messages(source.watch({ after, signal })));
  });
}

export async function standing(source: Source): Promise<Standing> {
  const [status, faults] = await Promise.all([source.status(), source.faults()]);
  return { status, faults };
}

async function* messages(news: AsyncIterable<ClusterNews>): AsyncGenerator<Message> {
  for await (const one of news) {
    if (one.kind === 'event') yield { data: one, id: one.resume ?? one.event.id };
    else yield one.kind === 'missed' ? { data: one } : { data: one, replaces: one.kind };
  }
}

/**
 * Returns the event ID to resume after. The header takes precedence, because a reconnecting browser
 * sends Last-Event-ID but reuses the original URL.
 */
function lastEvent({ headers, query }: FastifyRequest): number | undefined {
  const given = headers['last-event-id'] ?? (query as { readonly after?: unknown }).after;
  if (given === undefined || given === '') return undefined;
  if (typeof given === 'string' && /^\d{1,15}$/.test(given)) return Number(given);
  const shown = JSON.stringify(given).slice(0, 100);
  throw new ClusterError('E_USAGE', `after=${shown} is not an event ID`);
}
