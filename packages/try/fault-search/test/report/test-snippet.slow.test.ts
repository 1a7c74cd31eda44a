// A report suggests a code snippet that injects a fault from the user's own test. These tests run
// the snippet for each language against a fake API, and check which fault it requests.
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { reportNotTested } from '@corral/kit/testing';
import type { RequestFault } from '@corral/fault-proxy';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createTestSnippet } from '../../src/report/test-snippet.js';
import { parseRun } from '../support/runs.js';

const root = join(import.meta.dirname, '../../../../..');
const name = `Txn: if "a\\b" is 'c': put \\x07/$HOME/\${d}/%s%d/\`e\`/ü/日本/😀/\ufeff!`;
const fault: RequestFault = { name, count: 2, kind: 'answer-lost' };

type Language = {
  /** The user's test command, which determines the language of the snippet. */
  readonly command: string;
  readonly file: string;
  readonly run: readonly [program: string, ...args: string[]];
  readonly wrap: (lines: string) => string;
  readonly aptPackage: string;
};

const languages: readonly Language[] = [
  {
    command: 'go',
    file: 'finding_test.go',
    run: ['go', 'test', 'finding_test.go', 'corral_test.go'],
    wrap: (line) => `package yours
import "testing"
func TestFinding(t *testing.T) {
${line}
}`,
    aptPackage: 'golang-go',
  },
  {
    command: 'pytest',
    file: 'finding.py',
    run: ['python3', 'finding.py'],
    wrap: (line) => `import corral\n${line.trim()}\n  pass`,
    aptPackage: 'python3',
  },
  {
    command: 'mvn',
    file: 'Finding.java',
    run: ['java', '-Dfile.encoding=UTF-8', 'Finding.java'],
    wrap: (lines) => `import java.net.URI;
import java.net.http.*;
class Finding { public static void main(String[] args) throws Exception {
${lines}} }`,
    aptPackage: 'default-jdk-headless',
  },
  {
    command: 'jest',
    file: 'finding.mjs',
    run: [process.execPath, 'finding.mjs'],
    wrap: (lines) => lines,
    aptPackage: 'nodejs',
  },
  {
    command: 'make',
    file: 'finding.sh',
    run: ['sh', 'finding.sh'],
    wrap: (line) => line,
    aptPackage: 'curl',
  },
];

/**
 * Starts a fake cluster API. It reports `hit` as the request that received the fault. Pass null to
 * report that no request did.
 */
async function startFakeApi(hit: object | null): Promise<{ url: string; faults: object[] }> {
  const faults: object[] = [];
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (request.method === 'POST') faults.push((await json(request)) as object);
    const reportedHit = request.method === 'GET' ? hit : null;
    response.end(
      JSON.stringify({ id: 3, ...faults[0], hit: reportedHit, problem: null, unwatched: 0 }),
    );
  };
  const server = createServer(
    (request, response) => void respond(request, response).catch(() => response.destroy()),
  );
  await once(server.listen({ host: '127.0.0.1', port: 0 }), 'listening');
  onTestFinished(() => void server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, faults };
}

async function runSnippet(language: Language, url: string, extraEnv = {}): Promise<unknown> {
  const directory = mkdtempSync(join(tmpdir(), 'corral-finding-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  cpSync(join(root, 'examples/testing'), directory, { recursive: true });
  const lines = createTestSnippet(fault, [language.command], parseRun(''))?.lines.join('\n') ?? '';
  writeFileSync(join(directory, language.file), language.wrap(lines));
  const [program, ...args] = language.run;
  const env = {
    ...process.env,
    CORRAL_API_URL: url,
    CORRAL_DIRECT_ENDPOINTS: '',
    GOCACHE: join(root, '.cache/go'),
    no_proxy: '127.0.0.1',
    NO_PROXY: '127.0.0.1',
    ...extraEnv,
  };
  return promisify(execFile)(program, args, { cwd: directory, env }).catch(
    (error: unknown) => error,
  );
}

function isInstalled({ run: [program], command, aptPackage }: Language): boolean {
  const isFound = spawnSync(program, ['--help']).error === undefined;
  if (!isFound)
    reportNotTested(`findings with ${command} are not tested here: apt-get install ${aptPackage}`);
  return isFound;
}

const installed = languages.filter(isInstalled);

describe.each(installed)('the fault injection snippet for $command', (language) => {
  it('sends the request name to the API unchanged, including special characters', async () => {
    const { url, faults } = await startFakeApi({ request: name, answer: 'taken' });

    const result = await runSnippet(language, url);

    expect(result).not.toBeInstanceOf(Error);
    expect(faults).toEqual([{ name, kind: 'answer-lost', count: 2 }]);
  });
});

// Skip the shell snippet (used for `make`), because it does not check that the fault was injected.
describe.each(installed.filter(({ command }) => command !== 'make'))(
  'the fault injection snippet for $command',
  (language) => {
    it('fails when the application never sends the targeted request', async () => {
      const { url } = await startFakeApi(null);

      const { stdout, stderr } = (await runSnippet(language, url)) as Record<string, string>;

      expect(`${stdout}${stderr}`).toMatch(/no request .* was sent, so the fault was not injected/);
    });
  },
);

it.each(installed.filter(({ command }) => command === 'jest'))(
  'the snippet for $command does not fail under `corral try` when its fault is never injected',
  async (language) => {
    const { url } = await startFakeApi(null);

    expect(await runSnippet(language, url, { CORRAL_TRY: '1' })).not.toBeInstanceOf(Error);
  },
);
