// Runs each script in scenarios/ with the invariants checked, and compares the output with the recorded one.
// To update the recorded output (review the diff afterward):
//   UPDATE_GOLDENS=1 npx vitest run packages/etcd/raft/test/scenarios
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { runScript } from '../src/scenario/index.js';
import { formatSteps } from '../src/trace/index.js';

const dir = join(import.meta.dirname, 'scenarios');
const scenarioFiles = readdirSync(dir).filter((name) => name.endsWith('.txt'));

describe('golden scenarios', () => {
  it.each(scenarioFiles)('matches scenarios/%s', (name) => {
    const path = join(dir, name);
    const expected = readFileSync(path, 'utf8');

    const { text, trace } = runScript(expected, name);

    expect(trace.violation, formatSteps(trace).join('\n')).toBeUndefined();
    if (process.env['UPDATE_GOLDENS'] === '1') writeFileSync(path, text);
    else expect(text).toBe(expected);
  });

  it('finds at least fifteen scenario files', () => {
    expect(scenarioFiles.length).toBeGreaterThanOrEqual(15);
  });
});
