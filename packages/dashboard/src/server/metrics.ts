// The Prometheus endpoint. It merges the metrics of all nodes and adds two cluster-wide metrics.
// See "Exposition formats" in the Prometheus documentation, text format 0.0.4.
import type { NodeStatus } from '@corral/cluster';
import { lastIdOf } from '@corral/cluster/words';
import { DurationHistogram, exponentialBuckets, renderMetricFamily } from '@corral/kit';
import type { FastifyInstance } from 'fastify';
import type { Source } from './source.js';

const answerLimitMs = 1_000;

export function metricRoutes(app: FastifyInstance, source: Source): void {
  const failovers = new Failovers(source);
  app.get('/metrics', async (_request, reply) => {
    const { nodes } = await source.status({ units: false });
    const [members] = await Promise.all([Promise.all(nodes.map(figuresOf)), failovers.learn()]);
    const lines = [
      '# HELP corral_node_up Whether the node is running.',
      ...renderMetricFamily('corral_node_up', 'gauge', nodes.map(upOf)),
      ...failovers.render(),
      ...mergeMetrics(members.flat()),
    ];
    return reply.type('text/plain; version=0.0.4; charset=utf-8').send(`${lines.join('\n')}\n`);
  });
}

function upOf({ name, role, state }: NodeStatus): readonly [string, number] {
  return [`node="${name}",role="${role}"`, state === 'running' ? 1 : 0];
}

/** Fetches a node's metrics. Returns an empty list if the node does not respond. */
async function figuresOf({
  name: node,
  state,
  clientUrls: [url],
}: NodeStatus): Promise<readonly NodeFigures[]> {
  if (state !== 'running' || url === undefined) return [];
  try {
    const answer = await fetch(`${url}/metrics`, { signal: AbortSignal.timeout(answerLimitMs) });
    return answer.ok ? [{ node, text: await answer.text() }] : [];
  } catch {
    return [];
  }
}

/** A histogram of the time without a leader, for each leader change in the daemon's event history. */
class Failovers {
  readonly #source: Source;
  readonly #durations = new DurationHistogram(
    exponentialBuckets(0.01, 12),
    'corral_failover_seconds',
  );
  #last = 0;

  constructor(source: Source) {
    this.#source = source;
  }

  async learn(): Promise<void> {
    const { events } = await this.#source.events(this.#last);
    // Filter again, because a concurrent scrape may have counted these events during the await.
    const news = events.filter(({ id }) => id > this.#last);
    this.#last = lastIdOf(news, this.#last);
    for (const event of news) {
      if (event.kind === 'election' && event.waitedMs !== null) this.#durations.add(event.waitedMs);
    }
  }

  render(): readonly string[] {
    return [
      '# HELP corral_failover_seconds Time without a leader during each leader change.',
      ...this.#durations.render(),
    ];
  }
}

type Family = { head: Map<string, string>; samples: string[] };

export type NodeFigures = { readonly node: string; readonly text: string };

/**
 * Merges the metrics of several nodes. Each metric family appears once with its HELP and TYPE
 * lines, followed by every node's samples with a `node` label added.
 */
export function mergeMetrics(members: readonly NodeFigures[]): readonly string[] {
  const families = new Map<string, Family>();
  const familyOf = (name: string): Family => {
    const found = families.get(name) ?? { head: new Map<string, string>(), samples: [] };
    families.set(name, found);
    return found;
  };
  for (const { node, text } of members) {
    // A histogram's samples follow its TYPE line, and their names have suffixes such as `_bucket`.
    let current = '';
    for (const line of text.split('\n')) {
      const [, kind, described] = /^# (HELP|TYPE) ([\w:]+) /.exec(line) ?? [];
      if (kind !== undefined && described !== undefined) {
        current = described;
        const { head } = familyOf(described);
        if (!head.has(kind)) head.set(kind, line);
        continue;
      }
      const [, name, labels = '', value] =
        /^([\w:]+)(?:\{(.*)\})?[ \t]+([-+\d.]\S*|NaN|Inf)/.exec(line) ?? [];
      if (name === undefined || value === undefined) continue;
      const isPart = name.startsWith(current) && parts.includes(name.slice(current.length));
      const more = labels === '' ? '' : `,${labels.replace(/,\s*$/, '')}`;
      familyOf(isPart ? current : name).samples.push(`${name}{node="${node}"${more}} ${value}`);
    }
  }
  return [...families.values()].flatMap(({ head, samples }) => [
    ...['HELP', 'TYPE'].flatMap((kind) => head.get(kind) ?? []),
    ...samples,
  ]);
}

const parts = ['', '_bucket', '_sum', '_count'];
