// The `npm run bench` command.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { cpus, loadavg, release, tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';
import { endAll } from './children.js';
import { measureComponents } from './components.js';
import { dearer, describeCost } from './gate.js';
import { explainSlowest } from './inside/slowest.js';
import { showTrace } from './inside/trace.js';
import { readOptions, usage, usageError } from './options.js';
import type { BenchOptions } from './options.js';
import { buildCommit, nameOf } from './other-tree.js';
import { readResults, renderJson, renderMarkdown, renderPicture, renderTable } from './report.js';
import type { About, Result } from './report.js';
import type { Context, Figure, Pair } from './row.js';
import { rows } from './rows.js';
import { put } from './rows/v3.js';
import { Trio, corralOf, environment, newestEtcdWith } from './trio.js';
import type { Api, Side } from './trio.js';

const { stdout, stderr } = process;
const repository = join(import.meta.dirname, '../..');
const missingProgram = 5;
const ours = corralOf('corral', repository);
/** Returns the side to compare with for an API, or undefined if this host has none. */
type Opponents = (api: Api) => Side | undefined;

function opponents({ against }: BenchOptions, folder: string): Opponents {
  if (against === undefined) {
    const sides = { v2: newestEtcdWith('v2'), v3: newestEtcdWith('v3') };
    return (api) => sides[api];
  }
  const name = nameOf(against);
  const tree = join(folder, 'tree');
  stderr.write(`building ${name}\n`);
  buildCommit(name, tree);
  const side = corralOf(name, tree);
  return () => side;
}

async function play(
  options: BenchOptions,
  opponent: Opponents,
  folder: string,
  onRow: (results: readonly Result[]) => void = () => undefined,
): Promise<readonly Result[]> {
  let shared: { readonly api: Api; readonly trios: Pair<Trio> } | undefined;
  const startBoth = async (api: Api, sides: Pair<Side>): Promise<Pair<Trio>> => {
    const place = mkdtempSync(join(folder, 'warm-'));
    const start = (side: Side): Promise<Trio> => Trio.start({ side, folder: place, api });
    return [await start(sides[0]), await start(sides[1])];
  };
  const stopBoth = async (): Promise<void> => {
    for (const trio of shared?.trios ?? []) await trio.stop();
    shared = undefined;
  };
  const results: Result[] = [];
  try {
    for (const row of options.rows) {
      const say = (text: string): void => void stderr.write(`${row.id.padEnd(12)} ${text}\n`);
      const theirs = opponent(row.api ?? 'v2');
      if (theirs === undefined) {
        say('skipped: no etcd on PATH has the v2 API');
        continue;
      }
      const sides: Pair<Side> = [ours, theirs];
      const place = join(folder, row.id);
      mkdirSync(place, { recursive: true });
      if (row.isWarm !== true) await stopBoth();
      const context: Context = {
        sides,
        folder: place,
        rounds: options.rounds,
        seconds: options.seconds,
        scale: options.scale,
        say,
        shared: async (api) => {
          if (shared?.api !== api) {
            await stopBoth();
            shared = { api, trios: await startBoth(api, sides) };
          }
          return shared.trios;
        },
      };
      const figures = await row.play(context);
      if (figures.length === 0) continue;
      // Goals are defined relative to etcd, so drop them when comparing with another commit.
      const asked = options.against === undefined ? figures : figures.map(withoutGoal);
      const result = { id: row.id, what: row.what, etcd: theirs.version, figures: asked };
      results.push(result);
      onRow(results);
      rmSync(place, { recursive: true, force: true });
      if (options.rows.length > 1) stderr.write(renderTable([result], [ours.name, theirs.name]));
    }
  } finally {
    await stopBoth();
  }
  return results;
}

/** If `--tolerance` is set, reruns the benchmarks that exceed it, and returns those that still do. */
async function judged(
  results: readonly Result[],
  { rows, tolerance }: BenchOptions,
  playAgain: (rows: BenchOptions['rows']) => Promise<readonly Result[]>,
): Promise<readonly Result[]> {
  const doubtful = tolerance === undefined ? [] : dearer(results, tolerance);
  if (tolerance === undefined || doubtful.length === 0) return [];
  for (const result of doubtful) stderr.write(`${describeCost(result)}: measuring again\n`);
  const ids = doubtful.map(({ id }) => id);
  return dearer(await playAgain(rows.filter(({ id }) => ids.includes(id))), tolerance);
}

function withoutGoal({ what, unit, values }: Figure): Figure {
  return { what, unit, values };
}

/** Lists the required programs, each with its Debian package. */
function neededBy({ kind, against }: BenchOptions): (readonly [string, string])[] {
  if (kind === 'trace') return [];
  const etcd = kind === 'rows' && against === undefined ? [['etcd', 'etcd-server'] as const] : [];
  return [['wrk', 'wrk'], ['h2load', 'nghttp2-client'], ...etcd];
}

async function main(options: BenchOptions): Promise<number> {
  const missing = neededBy(options).find(([program]) => !isInstalled(program));
  if (missing !== undefined) {
    const [program, from] = missing;
    stderr.write(`${program} is not installed: apt-get install ${from}\n`);
    return missingProgram;
  }
  if (options.kind === 'components') {
    await measureComponents((line) => stdout.write(`${line}\n`));
    return 0;
  }
  const load = loadavg()[0] ?? 0;
  // Resolve the commit now, because HEAD may move during the run.
  const commit = nameOf('HEAD');
  const folder = mkdtempSync(join(tmpdir(), 'corral-bench-'));
  const cleanUp = (): void => {
    endAll();
    rmSync(folder, { recursive: true, force: true, maxRetries: 9 });
  };
  for (const [signal, code] of [
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const) {
    process.once(signal, () => {
      cleanUp();
      process.exit(code);
    });
  }
  try {
    if (options.kind === 'trace' || options.kind === 'slowest') {
      const look = { trace: showTrace, slowest: explainSlowest }[options.kind];
      stdout.write(await look(put, folder, options.rounds * options.seconds));
      return 0;
    }
    const opponent = opponents(options, folder);
    const newest = opponent('v3');
    if (newest === undefined) throw new Error('there is no real etcd on PATH');
    const about: About = {
      sides: [ours.name, newest.name],
      commit,
      date: new Date().toISOString().slice(0, 10),
      host: `Node ${process.version}, Linux ${release()}, ${cpus().length} cores`,
      load,
      rounds: options.rounds,
      seconds: options.seconds,
    };
    // Save after each benchmark, so that an interrupted run keeps its results.
    const results = await play(options, opponent, folder, (measured) => {
      if (options.write !== undefined) write(options.write, measured, about);
    });
    if (results.length === 0) return missingProgram;
    stdout.write(
      options.json ? renderJson(results, about) : `\n${renderTable(results, about.sides)}`,
    );
    const worse = await judged(results, options, (rows) => {
      const again = { ...options, rows, rounds: 2 * options.rounds };
      return play(again, opponent, join(folder, 'again'));
    });
    for (const result of worse) stderr.write(`${describeCost(result)}\n`);
    return worse.length > 0 ? 9 : 0;
  } finally {
    cleanUp();
  }
}

/** Writes the result files. Benchmarks that did not run this time keep their previous results. */
function write(folder: string, played: readonly Result[], about: About): void {
  mkdirSync(folder, { recursive: true });
  const path = join(folder, 'results.json');
  const known = existsSync(path) ? readResults(readFileSync(path, 'utf8'), about.sides) : [];
  const results = rows.flatMap(({ id }) => {
    return [...played, ...known].find((result) => result.id === id) ?? [];
  });
  writeFileSync(path, renderJson(results, about));
  writeFileSync(join(folder, 'results.svg'), renderPicture(results, about.sides));
  writeFileSync(join(folder, 'results.md'), renderMarkdown(results, about, 'results.svg'));
}

function isInstalled(program: string): boolean {
  try {
    execFileSync('which', [program], { stdio: 'ignore', env: environment });
    return true;
  } catch {
    return false;
  }
}

let options: BenchOptions | 'help' | undefined;
try {
  options = readOptions(process.argv.slice(2));
} catch (error) {
  stderr.write(usageError(error));
  process.exitCode = 2;
}
if (options === 'help') stdout.write(usage);
else if (options !== undefined) {
  try {
    process.exitCode = await main(options);
  } catch (error) {
    stderr.write(`${errorMessage(error)}\n`);
    process.exitCode = 1;
  }
}
