// The logs route, which streams one unit's log lines from some or all nodes.
import { UnitLogs } from '@corral/cluster';
import type { LogLine, UnitLogsOptions } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { FastifyInstance } from 'fastify';
import { sendEvents } from './event-stream.js';
import type { StreamMessage } from './event-stream.js';
import type { ClusterSource } from './cluster-source.js';

type LogContext = {
  readonly source: ClusterSource;
  readonly clock: Clock;
  readonly environment: UnitLogsOptions['environment'];
};

type Query = Readonly<Record<string, string | readonly string[] | undefined>>;

const followPollIntervalMs = 250;

export function logRoutes(app: FastifyInstance, context: LogContext): void {
  app.get('/api/v1/logs', async (request, reply) => {
    const options = await parseQuery(request.query as Query, context);
    return sendEvents(reply, { clock: context.clock, whenFull: 'wait' }, (signal) =>
      streamLines(options, context, signal),
    );
  });
}

async function* streamLines(
  options: UnitLogsOptions,
  { source, clock }: LogContext,
  signal: AbortSignal,
): AsyncGenerator<StreamMessage> {
  const { since = '' } = options;
  const logs = new UnitLogs(source, options);
  try {
    for (;;) {
      const lines = await logs.next();
      // `since` does not filter out a line whose time is unknown.
      for (const line of lines) {
        if (line.time === '' || line.time >= since) yield toMessage(line);
      }
      if (lines.length > 0) continue;
      if (!options.follow) break;
      await clock.sleep(followPollIntervalMs, { signal }).catch(() => undefined);
      if (signal.aborted) return;
    }
    for (const line of logs.remainder()) yield toMessage(line);
  } finally {
    logs.close();
  }
}

/** Sends only the public fields. Lines from the journal have extra fields for internal use. */
function toMessage({ node, text, time }: LogLine): StreamMessage {
  return { data: { node, text, time } };
}

/** Throws a `ClusterError` with code E_USAGE or E_UNKNOWN_NODE if the query is invalid. */
async function parseQuery(
  { node, unit = 'etcd2', since, tail, follow }: Query,
  { source, environment }: LogContext,
): Promise<UnitLogsOptions> {
  // Reject a unit name with a slash, because it could point to a file in another directory.
  if (typeof unit !== 'string' || unit.includes('/')) {
    throw new ClusterError('E_USAGE', 'specify exactly one unit name, such as unit=etcd2');
  }
  const nodes = await Promise.all(
    [node ?? []].flat().map((target) => source.resolve(target, { units: false })),
  );
  return {
    unit,
    nodes: nodes.length === 0 ? undefined : nodes.map(({ name }) => name),
    since: since === undefined ? undefined : parseSince(since),
    last: tail === undefined ? undefined : { count: parseTail(tail) },
    follow: follow !== undefined && follow !== '0' && follow !== 'false',
    environment,
  };
}

function parseTail(value: string | readonly string[]): number {
  if (typeof value === 'string' && /^\d{1,9}$/.test(value)) return Number(value);
  const quoted = JSON.stringify(value).slice(0, 100);
  throw new ClusterError('E_USAGE', `tail=${quoted} is not a number of lines`);
}

function parseSince(value: string | readonly string[]): string {
  const time = new Date(String(value));
  if (!Number.isNaN(time.getTime())) return time.toISOString();
  const quoted = JSON.stringify(value).slice(0, 100);
  throw new ClusterError(
    'E_USAGE',
    `since=${quoted} is not a timestamp such as 2026-01-31T12:00:00Z`,
  );
}
