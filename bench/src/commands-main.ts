// Times Corral's commands on small and large clusters, each beside its peer, and prints a Markdown table.
//
//   npx nx run bench:commands -- [SCENARIO...] [--rounds 3] [--against DIRECTORY]
//
// A scenario is process-N or docker-N for N nodes, or compose-N for N services. The scenarios `suite` and
// `idle` only run if they are named. `--against` names another built clone, which takes turns with this one.
// Requires Docker, Compose, the node image and etcd's etcdctl.
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { timeCluster, timeComposeProject } from './benchmarks/commands.js';
import type { Measure } from './benchmarks/commands.js';
import { measureIdleCluster, timeSuite } from './benchmarks/suite.js';
import { formatNumber, median } from './harness/statistics.js';

const { values, positionals } = parseArgs({
  options: { rounds: { type: 'string', default: '3' }, against: { type: 'string' } },
  allowPositionals: true,
});
const scenarios =
  positionals.length > 0
    ? positionals
    : ['process-5', 'process-50', 'docker-5', 'docker-50', 'compose-3', 'compose-24'];
const trees = [
  join(import.meta.dirname, '../..'),
  ...(values.against ? [resolve(values.against)] : []),
];

type Samples = { readonly corral: number[]; readonly peer: number[] };
/** The seconds by row and column. */
const table = new Map<string, Map<string, Samples>>();
const columns = new Set<string>();

// An exit removes the clusters, which a signal's default action would leave running.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));

for (const scenario of scenarios) {
  const [kind = '', size] = scenario.split('-');
  if (!/^((process|docker|compose)-\d+|suite|idle)$/.test(scenario))
    throw new Error(`${scenario} is not process-N, docker-N, compose-N, suite or idle`);
  for (let round = 0; round < Number(values.rounds); round += 1) {
    for (const tree of round % 2 === 0 ? trees : trees.toReversed()) {
      const column = tree === trees[0] ? scenario : `${scenario}, other clone`;
      const measure = createMeasure(column);
      if (kind === 'suite') await timeSuite(tree, measure);
      else if (kind === 'idle')
        record('Processor time of an idle minute', column, await measureIdleCluster(tree));
      else if (kind === 'compose') await timeComposeProject(tree, Number(size), measure);
      else await timeCluster(tree, kind, Number(size), measure);
    }
  }
}
printRow(['Seconds (peer)', ...columns]);
printRow(['---', ...columns.values().map(() => '--:')]);
for (const [row, cells] of table)
  printRow([row, ...columns.values().map((column) => formatCell(cells.get(column)))]);

function createMeasure(column: string): Measure {
  return async (row, work, side) => {
    const startedAt = performance.now();
    await work();
    record(row, column, (performance.now() - startedAt) / 1000, side);
  };
}

function record(
  row: string,
  column: string,
  seconds: number,
  side: keyof Samples = 'corral',
): void {
  columns.add(column);
  table
    .getOrInsert(row, new Map())
    .getOrInsert(column, { corral: [], peer: [] })
    [side].push(seconds);
  console.error(`${column}: ${row}: ${side} ${formatNumber(seconds)} s`);
}

function formatCell(samples: Samples | undefined): string {
  if (samples === undefined) return '';
  const peer = samples.peer.length === 0 ? '' : ` (${formatNumber(median(samples.peer))})`;
  return formatNumber(median(samples.corral)) + peer;
}

function printRow(cells: readonly string[]): void {
  console.log(`| ${cells.join(' | ')} |`);
}
