// The Prometheus endpoint. It merges the metrics of all nodes and adds two cluster-wide metrics.
// See "Exposition formats" in the Prometheus documentation, text format 0.0.4.
import type { NodeStatus } from '@corral/cluster';
import { highestEventId } from '@corral/cluster/events';
import {
  DurationHistogram,
  exponentialBuckets,
  fetchDirectly,
  renderMetricFamily,
} from '@corral/kit';
import type { FastifyInstance } from 'fastify';
import type { ClusterSource } from './cluster-source.js';

const requestTimeoutMs = 1_000;

export function metricRoutes(app: FastifyInstance, source: ClusterSource): void {
  const failovers = new FailoverHistogram(source);
  app.get('/metrics', async (_request, reply) => {
    const { nodes } = await source.status({ units: false });
    const [members] = await Promise.all([Promise.all(nodes.map(scrapeNode)), failovers.update()]);
    const lines = [
      '# HELP corral_node_up Whether the node is running.',
      ...renderMetricFamily('corral_node_up', 'gauge', nodes.map(toUpSample)),
      ...failovers.render(),
      ...mergeMetrics(members.flat()),
    ];
    return reply.type('text/plain; version=0.0.4; charset=utf-8').send(`${lines.join('\n')}\n`);
  });
}

function toUpSample({ name, role, state }: NodeStatus): readonly [string, number] {
  return [`node="${name}",role="${role}"`, state === 'running' ? 1 : 0];
}

/** Returns an empty list if the node does not respond. */
async function scrapeNode({
  name: node,
  state,
  clientUrls: [url],
}: NodeStatus): Promise<readonly NodeMetrics[]> {
  if (state !== 'running' || url === undefined) return [];
  try {
    const response = await fetchDirectly(`${url}/metrics`, {
      signal: AbortSignal.timeout(requestTimeoutMs),
    });
    return response.ok ? [{ node, text: await response.text() }] : [];
  } catch {
    return [];
  }
}

/** A histogram of how long the cluster had no leader during each failover that the daemon has recorded. */
class FailoverHistogram {
  readonly #source: ClusterSource;
  readonly #durations = new DurationHistogram(
    exponentialBuckets(0.01, 12),
    'corral_failover_seconds',
  );
  #lastEventId = 0;

  constructor(source: ClusterSource) {
    this.#source = source;
  }

  async update(): Promise<void> {
    const { events } = await this.#source.events(this.#lastEventId);
    // Filter again, because a concurrent scrape may have counted these events during the await.
    const newEvents = events.filter(({ id }) => id > this.#lastEventId);
    this.#lastEventId = highestEventId(newEvents, this.#lastEventId);
    for (const event of newEvents) {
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

type MetricFamily = { metadata: Map<string, string>; samples: string[] };

type NodeMetrics = { readonly node: string; readonly text: string };

/**
 * Merges the metrics of several nodes. Each metric family appears once with its HELP and TYPE
 * lines, followed by every node's samples with a `node` label added.
 */
export function mergeMetrics(members: readonly NodeMetrics[]): readonly string[] {
  const families = new Map<string, MetricFamily>();
  const getFamily = (name: string): MetricFamily => {
    const family = families.get(name) ?? { metadata: new Map<string, string>(), samples: [] };
    families.set(name, family);
    return family;
  };
  for (const { node, text } of members) {
    // The metric family named by the last HELP or TYPE line. A histogram's samples belong to it
    // although their names have suffixes such as `_bucket`.
    let currentFamily = '';
    for (const line of text.split('\n')) {
      const [, kind, familyName] = /^# (HELP|TYPE) ([\w:]+) /.exec(line) ?? [];
      if (kind !== undefined && familyName !== undefined) {
        currentFamily = familyName;
        const { metadata } = getFamily(familyName);
        if (!metadata.has(kind)) metadata.set(kind, line);
        continue;
      }
      const [, name, labels = '', value] =
        /^([\w:]+)(?:\{(.*)\})?[ \t]+([-+\d.]\S*|NaN|Inf)/.exec(line) ?? [];
      if (name === undefined || value === undefined) continue;
      const isInCurrentFamily =
        name.startsWith(currentFamily) && sampleSuffixes.includes(name.slice(currentFamily.length));
      const extraLabels = labels === '' ? '' : `,${labels.replace(/,\s*$/, '')}`;
      getFamily(isInCurrentFamily ? currentFamily : name).samples.push(
        `${name}{node="${node}"${extraLabels}} ${value}`,
      );
    }
  }
  return [...families.values()].flatMap(({ metadata, samples }) => [
    ...['HELP', 'TYPE'].flatMap((kind) => metadata.get(kind) ?? []),
    ...samples,
  ]);
}

const sampleSuffixes = ['', '_bucket', '_sum', '_count'];
