// The `npm run matrix` command.
import { mkdirSync, writeFileSync } from 'node:fs';
import { cpus, release } from 'node:os';
import { join } from 'node:path';
import { randomPrng } from '@corral/kit';
import { parseOptions, usage, formatUsageError } from './options.js';
import type { MatrixOptions } from './options.js';
import { runScenario } from './runner/runner.js';
import type { RunResult } from './runner/runner.js';
import { summarize } from './runner/summary.js';
import type { Summary } from './runner/summary.js';
import { renderMarkdown, renderTable, formatRunLine } from './runner/table.js';

const { stdout, stderr } = process;

async function runScenarios(
  options: MatrixOptions,
  signal: AbortSignal,
): Promise<readonly Summary[]> {
  const { scenarios, runtime, target, repeat, seed, minutes } = options;
  const summaries: Summary[] = [];
  for (const scenario of scenarios) {
    const runs: RunResult[] = [];
    for (let i = 0; i < repeat; i += 1) {
      const log = (text: string): boolean => stderr.write(`${scenario.id.padEnd(4)} ${text}\n`);
      const run = await runScenario(scenario, {
        runtime,
        target,
        seed: seed + i,
        minutes,
        log,
        signal,
      });
      if (signal.aborted) return summaries;
      stderr.write(`${formatRunLine(run)}\n`);
      runs.push(run);
      if (run.verdict === 'not here') break;
    }
    const [firstRun, ...laterRuns] = runs;
    if (firstRun !== undefined) summaries.push(summarize([firstRun, ...laterRuns]));
  }
  return summaries;
}

function writeMarkdown(dir: string, options: MatrixOptions, summaries: readonly Summary[]): void {
  const { runtime, target, seed } = options;
  const host = `Node ${process.version}, Linux ${release()}, ${cpus().length} cores`;
  mkdirSync(dir, { recursive: true });
  const { api, store } = target;
  const fileSuffix = api === 'v2' ? '' : `-${store}-${api}`;
  const path = join(dir, `matrix-${runtime}${fileSuffix}.md`);
  writeFileSync(path, renderMarkdown(summaries, { runtime, target, seed, host }));
  stderr.write(`written to ${path}\n`);
}

async function main(options: MatrixOptions): Promise<number> {
  const { json, runtime, target, seed } = options;
  const abortController = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    // Handle only the first signal. A second one of the same kind kills the process without cleanup.
    process.once(signal, () => {
      stderr.write('interrupted; cleaning up\n');
      abortController.abort(new Error('interrupted'));
    });
  }
  const summaries = await runScenarios(options, abortController.signal);
  if (json) {
    const jsonRows = summaries.map(({ scenario: { id, fault, guarantee }, ...rest }) => ({
      id,
      fault,
      promise: guarantee,
      ...rest,
    }));
    stdout.write(
      `${JSON.stringify({ schema: 1, runtime, ...target, seed, rows: jsonRows }, undefined, 2)}\n`,
    );
  } else stdout.write(`\n${renderTable(summaries, stdout.columns || 120)}`);
  if (options.markdownDir !== undefined) writeMarkdown(options.markdownDir, options, summaries);
  // Exit explicitly, because an interrupted scenario may still have pending waits.
  if (abortController.signal.aborted) process.exit(130);
  return summaries.some(({ verdict }) => verdict === 'broken') ? 9 : 0;
}

try {
  const options = parseOptions(process.argv.slice(2), randomPrng().below(1_000_000) + 1);
  if (options === 'help') stdout.write(usage);
  else process.exitCode = await main(options);
} catch (error) {
  stderr.write(formatUsageError(error));
  process.exitCode = 2;
}
