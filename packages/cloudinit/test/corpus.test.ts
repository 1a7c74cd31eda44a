// Golden tests. Each file in the corpus contains common mistakes, and the .txt file next to it
// lists the expected findings. Run with UPDATE_GOLDENS=1 to regenerate the .txt files, then review
// the diff.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checkUserData } from '../src/check/check.js';
import type { Finding } from '../src/check/findings/findings.js';
import { rules } from '../src/check/findings/rules.js';

const corpusDir = join(import.meta.dirname, 'corpus');
const examplesDir = join(import.meta.dirname, '../../../examples');
const caseNames = readdirSync(corpusDir)
  .filter((name) => name.endsWith('.yaml'))
  .map((name) => name.replace('.yaml', ''));

/** Formats a finding with the source text that it marks, its message and its hint. */
function formatFinding(finding: Finding, text: string): string {
  const { line, column, endColumn, severity, rule, message, hint } = finding;
  const markedText = (text.split('\n')[line - 1] ?? '').slice(
    column - 1,
    (endColumn ?? column) - 1,
  );
  const hintLines = hint === undefined ? [] : hint.split('\n').map((hintLine) => `    ${hintLine}`);
  return [
    `${line}:${column} ${severity} ${rule} at ${markedText}`,
    `    ${message}`,
    ...hintLines,
  ].join('\n');
}

function checkFile(path: string): string {
  const text = readFileSync(path, 'utf8');
  const { findings } = checkUserData(text);
  return findings.map((finding) => `${formatFinding(finding, text)}\n`).join('');
}

it.each(caseNames)('reports the expected findings for %s', (name) => {
  const goldenPath = join(corpusDir, `${name}.txt`);
  const actual = checkFile(join(corpusDir, `${name}.yaml`));

  if (process.env['UPDATE_GOLDENS'] === '1') writeFileSync(goldenPath, actual);
  expect(actual).toBe(readFileSync(goldenPath, 'utf8'));
});

it('has a corpus file that triggers each rule', () => {
  const allGoldens = caseNames
    .map((name) => readFileSync(join(corpusDir, `${name}.txt`), 'utf8'))
    .join('\n');

  const missing = Object.keys(rules).filter((rule) => !allGoldens.includes(` ${rule} at `));
  // 'misplaced-key' never appears in the output, because an 'unknown-key' finding at the same
  // position always replaces it.
  expect(missing).toEqual(['misplaced-key']);
});

it('reports no findings for the example recipes', () => {
  const recipes = readdirSync(join(examplesDir, 'recipes'));

  expect(recipes.length).toBeGreaterThan(10);
  expect(recipes.filter((name) => checkFile(join(examplesDir, 'recipes', name)) !== '')).toEqual(
    [],
  );
});
