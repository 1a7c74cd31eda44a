// Prepares a program for the recorder, collects the samples of all its processes, and maps them to the
// lines of the sources.
import { once } from 'node:events';
import { copyFileSync, writeFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import type { SourceMapPayload } from 'node:module';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { bundleSources } from '@corral/kit/build';
import { rolldown } from 'rolldown';
import type { FunctionSample } from './recorder.js';

/** A line is `partial` if one of its branches has not run, as in `if (a) return;`. */
export type LineState = 'reached' | 'partial' | 'unreached';
/** The lines that have code, by the path of their file in the tree and by their number. */
export type Coverage = ReadonlyMap<string, ReadonlyMap<number, LineState>>;

/**
 * Makes the CommonJS file `launcher` run the source file `entry` of the built `tree`, and returns the coverage
 * of the processes that start from it during `run`. They must all end. The program gets a new bundle, because
 * the built one has no source map, and the functions in its code cache have no counters.
 */
export async function measureCoverage(
  { tree, entry, launcher }: Readonly<Record<'tree' | 'entry' | 'launcher', string>>,
  run: () => Promise<void>,
): Promise<Coverage> {
  const { chunks } = await bundleSources(rolldown, tree, {
    entry: { main: entry },
    input: { treeshake: false },
    output: { dir: tree, format: 'esm', codeSplitting: false, comments: false, sourcemap: true },
  });
  const [{ code, map }] = chunks;
  const lines = new Set<string>();
  const server = createServer((socket) => {
    let unfinishedLine = '';
    socket.setEncoding('utf8').on('data', (text: string) => {
      const parts = (unfinishedLine + text).split('\n');
      unfinishedLine = parts.pop() ?? '';
      for (const line of parts) lines.add(line);
    });
    // A killed process may reset its connection.
    socket.on('error', () => undefined);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  try {
    const recorder = join(tree, 'packages/testing/mutants/dist/check-coverage/recorder.js');
    copyFileSync(recorder, join(dirname(launcher), 'recorder.mjs'));
    writeFileSync(join(dirname(launcher), 'measured.mjs'), code);
    const url = "require('node:url').pathToFileURL(require.resolve('./measured.mjs')).href";
    const start = `({ runWithCoverage }) => runWithCoverage(${url}, ${port})`;
    writeFileSync(launcher, `import('./recorder.mjs').then(${start});\n`);
    await run();
  } finally {
    await once(server.close(), 'close');
  }
  if (lines.size === 0) throw new Error(`no process has run ${entry}`);
  const samples = [...lines].map((line) => JSON.parse(line) as FunctionSample);
  const sourceMap = new SourceMap(JSON.parse(String(map)) as SourceMapPayload);
  return mapToLines(code, sourceMap, mergeSamples(code.length, samples));
}

/**
 * Returns 1 for each character that has run. A sample covers only the time since the previous one, and may
 * leave out nested functions. So each function is merged on its own, and then overrides the one around it.
 */
export function mergeSamples(length: number, samples: readonly FunctionSample[]): Uint8Array {
  const functions = new Map<string, { start: number; hasRun: Uint8Array }>();
  for (const ranges of samples) {
    const [start = 0, end = 0] = ranges[0] ?? [];
    const sampled = new Uint8Array(end - start);
    for (const [from, to, hasRun] of ranges) sampled.fill(Number(hasRun), from - start, to - start);
    const key = `${start}-${end}`;
    const previous = functions.get(key)?.hasRun;
    functions.set(key, { start, hasRun: sampled.map((bit, i) => bit | (previous?.[i] ?? 0)) });
  }
  const merged = new Uint8Array(length);
  const outerFirst = [...functions.values()].sort((a, b) => b.hasRun.length - a.hasRun.length);
  for (const { start, hasRun } of outerFirst) merged.set(hasRun, start);
  return merged;
}

function mapToLines(code: string, sourceMap: SourceMap, hasRun: Uint8Array): Coverage {
  const files = new Map<string, Map<number, LineState>>();
  let offset = 0;
  for (const [row, text] of code.split('\n').entries()) {
    // Look only at words. V8's ranges often leave out the brackets around a block.
    for (const { index } of text.matchAll(/\w+/g)) {
      const entry = sourceMap.findEntry(row, index);
      if (!('originalLine' in entry) || entry.generatedLine !== row) continue;
      const states = files.get(entry.originalSource) ?? new Map<number, LineState>();
      files.set(entry.originalSource, states);
      const number = entry.originalLine + 1;
      const state = hasRun[offset + index] === 1 ? 'reached' : 'unreached';
      states.set(number, (states.get(number) ?? state) === state ? state : 'partial');
    }
    offset += text.length + 1;
  }
  return files;
}
