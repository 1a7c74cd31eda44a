// Checks that no program uses `fetch` or Node's global agent, which NODE_USE_ENV_PROXY=1 points at the user's proxy.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '../..');
const programFiles = [
  'packages/**/src/**',
  'docker/**.mjs',
  ':!*.md',
  ':!packages/web/*/src/page/**',
];
const clientImportPattern =
  /^import (?!type)(\w|\*|\{[^}]*\b(request|get)\b)[^;]* from 'node:https?'/m;
/** `buildRequestOptions` returns options with an agent, and a request with `createConnection` uses no agent. */
const agentPattern = /\bagent(: |,| \})|\bcreateConnection: |\bbuildRequestOptions\(/;

function listFilesWith(pattern: string): readonly string[] {
  const args = ['grep', '--untracked', '-lE', pattern, '--', ...programFiles];
  return execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trimEnd().split('\n');
}

it('calls `fetchDirectly` instead of `fetch`, except in browsers', () => {
  expect(listFilesWith('(^|[^.`[:alnum:]_]|globalThis\\.)fetch\\([^)]')).toEqual([
    // This file prints code for the user's own test.
    'packages/try/fault-search/src/report/test-snippet.ts',
  ]);
});

it('names an agent in each file that sends HTTP requests', () => {
  const clients = listFilesWith('node:https?')
    .map((path) => ({ path, code: readFileSync(join(root, path), 'utf8') }))
    .filter(({ code }) => clientImportPattern.test(code));

  expect(clients.length).toBeGreaterThan(10);
  expect(clients.filter(({ code }) => !agentPattern.test(code)).map(({ path }) => path)).toEqual(
    [],
  );
});
