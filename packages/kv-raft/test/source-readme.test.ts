// Checks src/README.md, which traces one write through the code by naming each function and its
// file. It has no links, because the published package contains no sources.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const srcDir = join(import.meta.dirname, '../src');
const readme = readFileSync(join(srcDir, 'README.md'), 'utf8');

/** Resolves a path from the README. It is relative to src/, unless it starts with the directory of another package. */
function resolvePath(file: string): string {
  return join(srcDir, file.includes('/src/') ? '../..' : '.', file);
}

/** Whether `source` declares `name`, which is a function, a class, or a method written as `owner.method`. */
function declares(source: string, name: string): boolean {
  const [outer = '', inner] = name.split('.');
  const declaration = new RegExp(`^(export )?(async )?(function|class) ${outer}\\b[^]*?^}$`, 'm');
  const body = declaration.exec(source)?.[0];
  if (body === undefined || inner === undefined) return body !== undefined;
  // Find the method by its indentation: two spaces in a class, or four in an object that a function
  // returns. Skip lines that end with `;`, which are calls.
  const indent = body.split('\n')[0]?.includes('class ') === true ? 2 : 4;
  const method = `^ {${indent}}(async |readonly )?${inner}([(<]|: .* =>).*(?<!;)$`;
  return new RegExp(method, 'm').test(body);
}

it('does not mistake a call for a declaration', () => {
  const source = 'class Host {\n  run(): void {\n    flush();\n  }\n}\n';

  expect([declares(source, 'Host.run'), declares(source, 'Host.flush')]).toEqual([true, false]);
});

it('lists each function in the README next to the file that declares it', () => {
  const blocks = [...readme.matchAll(/^```text\n([^]*?)^```$/gm)];
  const rows = blocks.flatMap(([, block = '']) => block.split('\n').filter((row) => row !== ''));

  const staleRows = rows.filter((row) => {
    const [name = '', file = ''] = row.replace(' *', '').split(/ +/);
    return !declares(readFileSync(resolvePath(file), 'utf8'), name);
  });

  expect(rows.length).toBeGreaterThan(0);
  expect(staleRows).toEqual([]);
});

it('has a README table row for each method that the README text mentions', () => {
  const mentioned = readme.match(/(?<!^)\b[A-Z]\w+\.#?[a-z]\w+\b(?<!\.md)/gm) ?? [];

  expect(mentioned).toContain('Proposer.flush');
  expect(mentioned.filter((name) => !readme.includes(`\n${name} `))).toEqual([]);
});

it('mentions no file in the README that does not exist', () => {
  const files = readme.match(/[\w/-]+\/[\w-]+\.(ts|md)\b(?!\))/g) ?? [];

  expect(files).toContain('member/requests/failover.ts');
  expect(files.filter((file) => !existsSync(resolvePath(file)))).toEqual([]);
});
