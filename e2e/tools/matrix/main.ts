// The `npm run matrix` command.
import { mkdirSync, writeFileSync } from 'node:fs';
import { cpus, release } from 'node:os';
import { join } from 'node:path';
import { randomPrng } from '@corral/kit';
import { readOptions, usage, usageError } from './options.js';
import type { MatrixOptions } from './options.js';
import { runRow } from './runs/runner.js';
import type { RunResult } from './runs/runner.js';
import { summarise } from './runs/summary.js';
import type { Summary } from './runs/summary.js';
import { renderMarkdown, renderTable, runLine } from './runs/table.js';

const { stdout, stderr } = process;

async function play(options: MatrixOptions, signal: AbortSignal): Promise<readonly Summary[]> {
  const { rows, runtime, subject, repeat, seed, minutes } = options;
  const summaries: Summary[] = [];
  for (const row of rows) {
    const runs: RunResult[] = [];
    for (let i = 0; i < repeat; i += 1) {
      const say = (text: string): boolean => stderr.write(`${row.id.padEnd(4)} ${text}\n`);
      const run = await runRow(row, { runtime, subject, seed: seed + i, minutes, say, signal });
      if (signal.aborted) return summaries;
      stderr.write(`${runLine(run)}\n`);
      runs.push(run);
      if (run.verdict === 'not here') break;
    }
    const [first, ...others] = runs;
    if (first !== undefined) summaries.push(summarise([first, ...others]));
  }
  return summaries;
}

function write(folder: string, options: MatrixOptions, summaries: readonly Summary[]): void {
  const { runtime, subject, seed } = options;
  const host = `Node ${process.version}, Linux ${release()}, ${cpus().length} cores`;
  mkdirSync(folder, { recursive: true });
  const { api, store } = subject;
  const kind = api === 'v2' ? '' : `-${store}-${api}`;
  const path = join(folder, `matrix-${runtime}${kind}.md`);
  writeFileSync(path, renderMarkdown(summaries, { runtime, subject, seed, host }));
  stderr.write(`written to ${path}\n`);
}

async function main(options: MatrixOptions): Promise<number> {
  const { json, runtime, subject, seed } = options;
  const interrupted = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    // The handler runs only once, so a second signal of the same kind kills the process without
    // cleanup.
    process.once(signal, () => {
      stderr.write('interrupted; cleaning up\n');
      interrupted.abort(new Error('interrupted'));
    });
  }
  const summaries = await play(options, interrupted.signal);
  if (json) {
    const found = summaries.map(({ row: { id, fault, promise }, ...rest }) => ({
      id,
      fault,
      promise,
      ...rest,
    }));
    stdout.write(
      `${JSON.stringify({ schema: 1, runtime, ...subject, seed, rows: found }, undefined, 2)}\n`,
    );
  } else stdout.write(`\n${renderTable(summaries, stdout.columns || 120)}`);
  if (options.write !== undefined) write(options.write, options, summaries);
  // Exit explicitly, because an interrupted scenario may still have pending waits.
  if (interrupted.signal.aborted) process.exit(130);
  return summaries.some(({ verdict }) => verdict === 'broken') ? 9 : 0;
}

try {
  const options = readOptions(process.argv.slice(2), randomPrng().below(1_000_000) + 1);
  if (options === 'help') stdout.write(usage);
  else process.exitCode = await main(options);
} catch (error) {
  stderr.write(usageError(error));
  process.exitCode = 2;
}
