// Runs each script in scenarios/ and compares the output with the recorded one. The script language
// is implemented in src/scenario/.
// To update the recorded output (review the diff afterward):
//   UPDATE_GOLDENS=1 npx vitest run packages/etcd/raft/test/scenarios
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { runScript } from '../src/scenario/script.js';

const dir = join(import.meta.dirname, 'scenarios');
const scenarioFiles = readdirSync(dir).filter((name) => name.endsWith('.txt'));

describe('golden scenarios', () => {
  it.each(scenarioFiles)('matches scenarios/%s', (name) => {
    const path = join(dir, name);
    const expected = readFileSync(path, 'utf8');

    const actual = runScript(expected);

    if (process.env['UPDATE_GOLDENS'] === '1') writeFileSync(path, actual);
    else expect(actual).toBe(expected);
  });

  it('finds at least fifteen scenario files', () => {
    expect(scenarioFiles.length).toBeGreaterThanOrEqual(15);
  });

  it('throws on an unknown command', () => {
    expect(() => runScript('cluster n1=\nfly n1\n----\n')).toThrow(/unknown command fly/);
  });
});
