// Golden tests. golden/*.txt holds command lines with the standard output, standard error and exit
// code of the real etcdctl 3.4. Our etcdctl is checked against them using our server and, if
// installed, the real etcd. The real etcdctl, if installed, is checked using our server. A
// recording that the real etcd and etcdctl would not produce fails one of these checks.
//
// To record again (review the result):
//   UPDATE_GOLDENS=1 npx vitest run packages/etcd-client/test/etcdctl/golden
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ours, oursOnBoth, real } from '../support/etcdctl.js';
import type { Ran } from '../support/etcdctl.js';
import { readGoldens, writeGoldens } from '../support/golden-file.js';
import type { Golden } from '../support/golden-file.js';
import { installed, ourEtcd, realEtcd, realEtcdctl, startServer } from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';

const folder = join(import.meta.dirname, 'golden');
const updates = process.env['UPDATE_GOLDENS'] === '1';
const etcdctlFound = installed(realEtcdctl);
const etcdFound = installed(realEtcd);

type Runner = typeof ours;

/** On a busy machine, etcdctl's default timeout of two seconds may be too short. */
const patient = ['--timeout', '60s', '--total-timeout', '60s'];

/** Masks the output that varies between servers and between runs. */
function masked({ stdout, stderr, code }: Ran, server: RunningServer | undefined): Ran {
  const mask = (text: string): string =>
    text
      .replaceAll(server?.clientUrl ?? '-', 'URL')
      .replaceAll(server?.clientUrl.replace('http://', '') ?? '-', 'HOST')
      .replaceAll(server?.peerUrl ?? '-', 'PEER')
      // IDs have no leading zeros, and the ID of a new member depends on the time.
      .replace(/\b[0-9a-f]{12,16}\b(?=[: ]|\)|$)/gm, 'ID')
      .replace(/("(?:created|modified)Index":|Index: |waitIndex=)\d+/g, '$1#')
      .replace(/\[\d+\]$|(?<=\[\d+ != )\d+/gm, '[#]')
      .replace(/"expiration":"[^"]+"/g, '"expiration":"#"')
      .replace(/("ttl":|TTL: )(?!0)\d+/g, '$1#')
      .replace(/\/queue\/\d+/g, '/queue/#')
      // The original tries its endpoints in random order.
      .replaceAll('127.0.0.1:2', '127.0.0.1:1')
      // The original always sends these parameters, and ours only when they are true.
      .replace(/[?&](?:quorum|recursive|sorted)=false\b/g, '')
      .replace(/(\/v2\/keys[^\s?&]*)&/g, '$1?')
      .replace(/\/v2\/keys\/(?=\?|$)/gm, '/v2/keys')
      // Ours uses the messages of etcd 2.3. The order of the initial cluster is random.
      .replace(/^membership: /gm, 'etcdserver: ')
      .replace('http, https, unix, or unixs', 'http or https')
      .replace(/(?<=INITIAL_CLUSTER=")[^"]+/, (text) => text.split(',').sort().join(','))
      // Ours has `import`, but none of the flags that etcd 3 added.
      .replace(/^ {3}--with-v3 .*\n/gm, '')
      // The original runs stty, which complains without a terminal. Ours needs no terminal.
      .replace(/^stty: .*\n/gm, '')
      .replace(/^(Incorrect Usage\.[^\n]*\n)[^]*$/, '$1');
  return { stdout: mask(stdout), stderr: mask(stderr), code };
}

/**
 * Fills in index placeholders. FIRST is the index before the file's first write, and REMOVED the
 * index before the last removal of /made.
 */
class Marks {
  readonly #endpoints: string;
  #first = '';

  constructor(endpoints: string) {
    this.#endpoints = endpoints;
  }

  async fill(line: string): Promise<string> {
    if (this.#first === '') this.#first = await this.#index();
    if (!line.includes('REMOVED')) return line.replace('FIRST', this.#first);
    const options = { endpoints: this.#endpoints };
    await ours(['set', '/made', 'again'], options);
    const before = await this.#index();
    await ours(['rm', '/made'], options);
    return line.replace('REMOVED', before);
  }

  async #index(): Promise<string> {
    const words = ['-o', 'json', 'set', '/marks', '1'];
    const { stdout } = await ours(words, { endpoints: this.#endpoints });
    return String((JSON.parse(stdout) as { node: { modifiedIndex: number } }).node.modifiedIndex);
  }
}

async function runLine(
  run: Runner,
  line: string,
  server: RunningServer | undefined,
  marks: Marks | undefined,
): Promise<Ran> {
  const [command = '', input] = ((await marks?.fill(line)) ?? line).split(' <');
  const words = command.split(' ').map((word) =>
    (word === 'EMPTY' ? '' : word)
      .replace('TWO-WORDS', 'two words')
      .replace('NEWLINE', 'a\nb')
      .replace('URL', server?.clientUrl ?? '')
      .replace('HOST', server?.clientUrl.replace('http://', '') ?? '')
      .replace('PEER', server?.peerUrl ?? '')
      .replace('MEMBER', server?.memberId ?? ''),
  );
  const endpoints = server?.clientUrl ?? '';
  const all = server === undefined ? words : [...patient, ...words];
  return masked(
    await run(all, { endpoints, input: input?.replace('NEWLINE', '\n') ?? '' }),
    server,
  );
}

const combinations: readonly (readonly [string, Runner, string, string, boolean])[] = [
  ['our etcdctl', ours, 'our etcd2', ourEtcd, true],
  ['our etcdctl', ours, 'etcd', realEtcd, etcdFound],
  ['etcdctl', real, 'our etcd2', ourEtcd, etcdctlFound],
  ['etcdctl', real, 'etcd', realEtcd, etcdctlFound && etcdFound],
];

describe.each(readdirSync(folder))('%s', (file) => {
  const goldens = readGoldens(join(folder, file));
  const offline = file === 'unreachable.txt';
  const recordedAnew: Golden[] = [];

  const wanted = combinations.filter(([, run, , program, there]) => {
    const records = run === real && program === realEtcd;
    if (!there || updates) return there && records;
    return offline ? program === realEtcd || !etcdFound : !records;
  });
  describe.each(wanted)('%s', (_name, run, _against, program) => {
    let server: RunningServer | undefined;
    let marks: Marks | undefined;

    beforeAll(async () => {
      if (offline) return;
      server = await startServer(program);
      marks = new Marks(server.clientUrl);
    });
    afterAll(() => server?.stop());

    it.each(goldens.map((golden) => [golden.line, golden] as const))(
      `against ${_against}: etcdctl %s`,
      async (line, golden) => {
        const answer = await runLine(run, line, server, marks);

        if (updates) recordedAnew.push({ ...golden, recorded: answer });
        else if (run === real) expect(answer).toEqual(golden.recorded);
        else expect(answer).toEqual(golden.ours?.answer ?? golden.recorded);
      },
    );
  });

  afterAll(() => {
    if (recordedAnew.length > 0) writeGoldens(join(folder, file), recordedAnew);
  });
});

describe('auth.txt with ETCDCTL_API unset', () => {
  it.each([ourEtcd, ...(etcdFound ? [realEtcd] : [])])(
    'matches the v2 recordings on %s',
    async (program) => {
      const server = await startServer(program);
      onTestFinished(() => server.stop());
      const differing: string[] = [];

      for (const { line, recorded, ours: own } of readGoldens(join(folder, 'auth.txt'))) {
        const answer = await runLine(oursOnBoth, line, server, undefined);
        if (!isDeepStrictEqual(answer, own?.answer ?? recorded)) differing.push(line);
      }

      // The role root always exists in v2, but the command succeeds because it adds the role to v3.
      expect(differing).toEqual(['role add root']);
    },
  );
});

it('has more than 180 recordings, and every declared difference really differs', () => {
  const goldens = readdirSync(folder).flatMap((file) => readGoldens(join(folder, file)));

  const same = goldens.filter(({ recorded, ours: own }) => {
    return own !== undefined && JSON.stringify(own.answer) === JSON.stringify(recorded);
  });

  expect(goldens.length).toBeGreaterThan(180);
  expect(same).toEqual([]);
});
