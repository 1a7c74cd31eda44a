// The lines of a finding run in their languages, beside the files that they need, and ask for the very failure.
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
import type { RequestFault } from '@corral/witness';
import { describe, expect, it, onTestFinished } from 'vitest';
import { asTest } from '../src/report/as-test.js';
import { runOf } from './support/runs.js';

const root = join(import.meta.dirname, '../../..');
const name = `Txn: if "a\\b" is 'c': put \\x07/$HOME/\${d}/%s%d/\`e\`/ü/日本/😀/\ufeff!`;
const failure: RequestFault = { name, count: 2, kind: 'answer-lost' };

type Language = {
  /** What a user runs tests with. */
  readonly command: string;
  /** The file of the test, and the words that run it. */
  readonly file: string;
  readonly run: readonly [program: string, ...words: string[]];
  readonly around: (lines: string) => string;
  readonly needs: string;
};

const languages: readonly Language[] = [
  {
    command: 'go',
    file: 'finding_test.go',
    run: ['go', 'test', 'finding_test.go', 'corral_test.go'],
    around: (line) => `package yours
import "testing"
func TestFinding(t *testing.T) {
${line}
}`,
    needs: 'golang-go',
  },
  {
    command: 'pytest',
    file: 'finding.py',
    run: ['python3', 'finding.py'],
    around: (line) => `import corral\n${line.trim()}\n  pass`,
    needs: 'python3',
  },
  {
    command: 'mvn',
    file: 'Finding.java',
    run: ['java', '-Dfile.encoding=UTF-8', 'Finding.java'],
    around: (lines) => `import java.net.URI;
import java.net.http.*;
class Finding { public static void main(String[] words) throws Exception {
${lines}} }`,
    needs: 'default-jdk-headless',
  },
  {
    command: 'jest',
    file: 'finding.mjs',
    run: [process.execPath, 'finding.mjs'],
    around: (lines) => lines,
    needs: 'nodejs',
  },
  {
    command: 'make',
    file: 'finding.sh',
    run: ['sh', 'finding.sh'],
    around: (line) => line,
    needs: 'curl',
  },
];

/** Takes the place of a cluster, to which the request comes or not. Gives its address, and what it was asked for. */
async function serve(hit: object | null): Promise<{ url: string; orders: object[] }> {
  const orders: object[] = [];
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (request.method === 'POST') orders.push((await json(request)) as object);
    const came = request.method === 'GET' ? hit : null;
    response.end(JSON.stringify({ id: 3, ...orders[0], hit: came, problem: null, unwatched: 0 }));
  };
  const server = createServer(
    (request, response) => void answer(request, response).catch(() => response.destroy()),
  );
  await once(server.listen({ host: '127.0.0.1', port: 0 }), 'listening');
  onTestFinished(() => void server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, orders };
}

async function runIn(language: Language, url: string, more = {}): Promise<unknown> {
  const folder = mkdtempSync(join(tmpdir(), 'corral-finding-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(join(root, 'examples/testing'), folder, { recursive: true });
  const lines = asTest(failure, [language.command], runOf(''))?.lines.join('\n') ?? '';
  writeFileSync(join(folder, language.file), language.around(lines));
  const [program, ...words] = language.run;
  const env = {
    ...process.env,
    CORRAL_API_URL: url,
    CORRAL_DIRECT_ENDPOINTS: '',
    GOCACHE: join(root, '.cache/go'),
    no_proxy: '127.0.0.1',
    NO_PROXY: '127.0.0.1',
    ...more,
  };
  return promisify(execFile)(program, words, { cwd: folder, env }).catch((error: unknown) => error);
}

function isHere({ run: [program], command, needs }: Language): boolean {
  const isThere = spawnSync(program, ['--help']).error === undefined;
  if (!isThere)
    reportNotTested(`findings with ${command} are not tested here: apt-get install ${needs}`);
  return isThere;
}

const here = languages.filter(isHere);

describe.each(here)('a finding with $command', (language) => {
  it('lets the request of that very name fail', async () => {
    const { url, orders } = await serve({ request: name, answer: 'taken' });

    const ran = await runIn(language, url);

    expect(ran).not.toBeInstanceOf(Error);
    expect(orders).toEqual([{ name, kind: 'answer-lost', count: 2 }]);
  });
});

// The line for a shell only asks for the failure.
describe.each(here.filter(({ command }) => command !== 'make'))(
  'a finding with $command',
  (language) => {
    it('fails where no such request comes', async () => {
      const { url } = await serve(null);

      const { stdout, stderr } = (await runIn(language, url)) as Record<string, string>;

      expect(`${stdout}${stderr}`).toMatch(/no request .* was sent, so the fault was not injected/);
    });
  },
);

it.each(here.filter(({ command }) => command === 'jest'))(
  'a finding with $command passes under corral try, which chooses what fails',
  async (language) => {
    const { url } = await serve(null);

    expect(await runIn(language, url, { CORRAL_TRY: '1' })).not.toBeInstanceOf(Error);
  },
);
