// Explains a run to the user: the broken guarantee and the steps as text, and the page as a file.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { formatSteps, renderTracePage } from '@corral/raft/trace';
import type { Trace } from '@corral/raft/trace';

/** Writes the page, and the script if there is one, to `outDir` or else to a new temporary directory. */
export function explain(trace: Trace, outDir: string | undefined, script?: string) {
  const dir = outDir ?? mkdtempSync(join(tmpdir(), 'corral-sim-'));
  const write = (name: string, text: string): string => {
    writeFileSync(join(dir, name), text);
    return join(dir, name);
  };
  const files = {
    page: write('trace.html', renderTracePage(trace)),
    ...(script === undefined ? {} : { script: write('scenario.txt', script) }),
  };
  const { invariant, guarantee = '', detail = '' } = trace.violation ?? {};
  const lines = [
    invariant === undefined ? 'no violations' : `violated "${invariant}". ${guarantee}`.trimEnd(),
    ...detail.split('\n', 12).map((line) => `  ${line}`),
    ...formatSteps(trace),
    ...Object.entries(files).map(([name, path]) => `${name}: ${path}`),
  ];
  return { text: `${lines.join('\n')}\n`, files };
}
