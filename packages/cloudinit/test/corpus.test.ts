// Golden tests. Each file in the corpus contains common mistakes, and the .txt file next to it
// lists the expected findings. Run with UPDATE_GOLDENS=1 to regenerate the .txt files, then review
// the diff.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checkUserData } from '../src/check/check.js';
import type { Finding } from '../src/check/findings.js';
import { rules } from '../src/check/rules.js';

const folder = join(import.meta.dirname, 'corpus');
const examples = join(import.meta.dirname, '../../../examples');
const names = readdirSync(folder)
  .filter((name) => name.endsWith('.yaml'))
  .map((name) => name.replace('.yaml', ''));

/** Formats a finding with the source text that it marks, its message and its hint. */
function shown(finding: Finding, text: string): string {
  const { line, column, endColumn, severity, rule, message, hint } = finding;
  const word = (text.split('\n')[line - 1] ?? '').slice(column - 1, (endColumn ?? column) - 1);
  const cure = hint === undefined ? [] : hint.split('\n').map((one) => `    ${one}`);
  return [`${line}:${column} ${severity} ${rule} at ${word}`, `    ${message}`, ...cure].join('\n');
}

function report(path: string): string {
  const text = readFileSync(path, 'utf8');
  const { findings } = checkUserData(text);
  return findings.map((one) => `${shown(one, text)}\n`).join('');
}

it.each(names)('reports the expected findings for %s', (name) => {
  const expected = join(folder, `${name}.txt`);
  const found = report(join(folder, `${name}.yaml`));

  if (process.env['UPDATE_GOLDENS'] === '1') writeFileSync(expected, found);
  expect(found).toBe(readFileSync(expected, 'utf8'));
});

it('has a case for each rule', () => {
  const all = names.map((name) => readFileSync(join(folder, `${name}.txt`), 'utf8')).join('\n');

  const missing = Object.keys(rules).filter((rule) => !all.includes(` ${rule} at `));
  // 'misplaced-key' is always superseded by an 'unknown-key' finding at the same position.
  expect(missing).toEqual(['misplaced-key']);
});

it('reports no findings for the example recipes', () => {
  const recipes = readdirSync(join(examples, 'recipes'));

  expect(recipes.length).toBeGreaterThan(10);
  expect(recipes.filter((name) => report(join(examples, 'recipes', name)) !== '')).toEqual([]);
});
