// Runs each script in conformance/ and compares the output with the recorded one. See
// conformance/script.ts.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { runScript } from './conformance/script.js';

const dir = join(import.meta.dirname, 'conformance');
const scriptFiles = readdirSync(dir).filter((name) => name.endsWith('.txt'));

describe('conformance scripts', () => {
  it.each(scriptFiles)('matches conformance/%s', (name) => {
    const path = join(dir, name);
    const expected = readFileSync(path, 'utf8');

    const actual = runScript(expected, name.startsWith('history-') ? { historyMax: 5 } : {});

    if (process.env['UPDATE_GOLDENS'] === '1') writeFileSync(path, actual);
    else expect(actual).toBe(expected);
  });

  it('finds at least ten scripts', () => {
    expect(scriptFiles.length).toBeGreaterThanOrEqual(10);
  });
});
