// Which files a call touches. It is sent to a follower again and again, one after the other. A file counts where one
// of its functions has run at least once for each call, in any member: ticks and heartbeats do not.
import { readFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { join } from 'node:path';
import { callTimes } from '../h2load.js';
import type { Call } from '../h2load.js';
import { rounded, sum } from '../numbers.js';
import { askProbes, packagesFolder, sourceOf, startProbed } from './probed-trio.js';

type Coverage = readonly Profiler.ScriptCoverage[];

const calls = 1_000;

/** A page of text. */
export async function listFiles(call: Call, folder: string): Promise<string> {
  await using trio = await startProbed(new URL('./files-probe.js', import.meta.url), folder);
  const leader = await trio.leader();
  const url = trio.members.find((member) => member !== leader)?.client ?? '';
  await callTimes(folder, call, { url, times: 10 });
  await askProbes(trio, folder);
  await callTimes(folder, call, { url, times: calls });
  const touched = touchedFiles((await askProbes<Coverage>(trio, folder)).flat(), calls);
  const linesOf = (file: string): number =>
    readFileSync(join(packagesFolder, file), 'utf8').split('\n').length - 1;
  const files = [...touched.keys()].sort();
  return [
    ...files.map((file) => `${file}: ${[...(touched.get(file) ?? [])].join(', ')}`),
    `${files.length} files with ${rounded(sum(files, linesOf))} lines\n`,
  ].join('\n');
}

/** Sources below packages/, with the functions of each that have run `least` times or more. */
export function touchedFiles(scripts: Coverage, least: number): Map<string, Set<string>> {
  const touched = new Map<string, Set<string>>();
  for (const { url, functions } of scripts) {
    const file = sourceOf(url);
    if (file === undefined) continue;
    for (const { functionName, ranges } of functions) {
      if ((ranges[0]?.count ?? 0) < least) continue;
      touched.set(file, (touched.get(file) ?? new Set<string>()).add(functionName || '(no name)'));
    }
  }
  return touched;
}
