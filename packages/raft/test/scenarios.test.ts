// Runs each script in scenarios/ and compares the output with the recorded one. The script language
// is implemented in scenario/.
// To update the recorded output (review the diff afterward):
//   UPDATE_GOLDENS=1 npx vitest run packages/raft/test/scenarios
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { tell } from './scenario/script.js';

const folder = join(import.meta.dirname, 'scenarios');
const stories = readdirSync(folder).filter((name) => name.endsWith('.txt'));

describe('golden scenarios', () => {
  it.each(stories)('matches scenarios/%s', (name) => {
    const path = join(folder, name);
    const told = readFileSync(path, 'utf8');

    const now = tell(told);

    if (process.env['UPDATE_GOLDENS'] === '1') writeFileSync(path, now);
    else expect(now).toBe(told);
  });

  it('finds at least fifteen scenario files', () => {
    expect(stories.length).toBeGreaterThanOrEqual(15);
  });

  it('throws on an unknown command', () => {
    expect(() => tell('cluster n1=\nfly n1\n----\n')).toThrow(/unknown command fly/);
  });
});
