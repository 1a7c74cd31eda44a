// Golden tests. golden/*.txt holds command lines with the standard output, standard error and exit
// code of the real etcdctl 3.4. The recordings are checked in three combinations, as far as the
// real programs are installed:
// - our etcdctl against our server
// - our etcdctl against the real etcd
// - the real etcdctl against our server
//
// A wrong recording therefore fails at least one of them. To record again (review the result):
// UPDATE_GOLDENS=1 npx vitest run packages/etcd/etcd-client/test/etcdctl/golden
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { runCorralV2, runCorralDualApi, runRealV2 } from '../support/etcdctl.js';
import type { RunResult } from '../support/etcdctl.js';
import { readGoldens, writeGoldens } from '../support/golden-file.js';
import type { Golden } from '../support/golden-file.js';
import {
  areInstalled,
  corralEtcd2,
  realEtcd,
  realEtcdctl,
  startServer,
} from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';

const goldenDir = join(import.meta.dirname, 'golden');
const isUpdating = process.env['UPDATE_GOLDENS'] === '1';
const hasRealEtcdctl = areInstalled(realEtcdctl);
const hasRealEtcd = areInstalled(realEtcd);

type Runner = typeof runCorralV2;

/** On a busy machine, etcdctl's default timeout of two seconds may be too short. */
const timeoutFlags = ['--timeout', '60s', '--total-timeout', '60s'];

/** Masks the output that varies between servers and between runs. */
function maskVolatile(
  { stdout, stderr, code }: RunResult,
  server: RunningServer | undefined,
): RunResult {
  const mask = (text: string): string =>
    text
      .replaceAll(server?.clientUrl ?? '-', 'URL')
      .replaceAll(server?.clientUrl.replace('http://', '') ?? '-', 'HOST')
      .replaceAll(server?.peerUrl ?? '-', 'PEER')
      // IDs vary in length because they have no leading zeros. The ID of a new member depends on
      // the time.
      .replace(/\b[0-9a-f]{12,16}\b(?=[: ]|\)|$)/gm, 'ID')
      .replace(/("(?:created|modified)Index":|Index: |waitIndex=)\d+/g, '$1#')
      .replace(/\[\d+\]$|(?<=\[\d+ != )\d+/gm, '[#]')
      .replace(/"expiration":"[^"]+"/g, '"expiration":"#"')
      .replace(/("ttl":|TTL: )(?!0)\d+/g, '$1#')
      .replace(/\/queue\/\d+/g, '/queue/#')
      // The original tries its endpoints in random order.
      .replaceAll('127.0.0.1:2', '127.0.0.1:1')
      // The original always sends these query parameters. Our etcdctl omits them when they are false.
      .replace(/[?&](?:quorum|recursive|sorted)=false\b/g, '')
      .replace(/(\/v2\/keys[^\s?&]*)&/g, '$1?')
      .replace(/\/v2\/keys\/(?=\?|$)/gm, '/v2/keys')
      // Convert the messages of etcd 3.4 to those of etcd 2.3, which we use. Also sort the initial
      // cluster, whose order is random.
      .replace(/^membership: /gm, 'etcdserver: ')
      .replace('http, https, unix, or unixs', 'http or https')
      .replace(/(?<=INITIAL_CLUSTER=")[^"]+/, (text) => text.split(',').sort().join(','))
      // Our etcdctl lacks the --with-v3 flag that etcd 3 added.
      .replace(/^ {3}--with-v3 .*\n/gm, '')
      // The original runs stty, which prints an error when there is no terminal.
      .replace(/^stty: .*\n/gm, '')
      .replace(/^(Incorrect Usage\.[^\n]*\n)[^]*$/, '$1');
  return { stdout: mask(stdout), stderr: mask(stderr), code };
}

/**
 * Fills in index placeholders. FIRST is the index before the file's first write, and REMOVED the
 * index before the last removal of /made.
 */
class IndexPlaceholders {
  readonly #endpoints: string;
  #firstIndex = '';

  constructor(endpoints: string) {
    this.#endpoints = endpoints;
  }

  async fill(line: string): Promise<string> {
    if (this.#firstIndex === '') this.#firstIndex = await this.#currentIndex();
    if (!line.includes('REMOVED')) return line.replace('FIRST', this.#firstIndex);
    const options = { endpoints: this.#endpoints };
    await runCorralV2(['set', '/made', 'again'], options);
    const indexBeforeRemoval = await this.#currentIndex();
    await runCorralV2(['rm', '/made'], options);
    return line.replace('REMOVED', indexBeforeRemoval);
  }

  async #currentIndex(): Promise<string> {
    const args = ['-o', 'json', 'set', '/marks', '1'];
    const { stdout } = await runCorralV2(args, { endpoints: this.#endpoints });
    return String((JSON.parse(stdout) as { node: { modifiedIndex: number } }).node.modifiedIndex);
  }
}

async function runLine(
  run: Runner,
  line: string,
  server: RunningServer | undefined,
  placeholders: IndexPlaceholders | undefined,
): Promise<RunResult> {
  const [command = '', input] = ((await placeholders?.fill(line)) ?? line).split(' <');
  const args = command.split(' ').map((arg) =>
    (arg === 'EMPTY' ? '' : arg)
      .replace('TWO-WORDS', 'two words')
      .replace('NEWLINE', 'a\nb')
      .replace('URL', server?.clientUrl ?? '')
      .replace('HOST', server?.clientUrl.replace('http://', '') ?? '')
      .replace('PEER', server?.peerUrl ?? '')
      .replace('MEMBER', server?.memberId ?? ''),
  );
  const endpoints = server?.clientUrl ?? '';
  const argv = server === undefined ? args : [...timeoutFlags, ...args];
  return maskVolatile(
    await run(argv, { endpoints, input: input?.replace('NEWLINE', '\n') ?? '' }),
    server,
  );
}

const combinations: readonly (readonly [string, Runner, string, string, boolean])[] = [
  ['our etcdctl', runCorralV2, 'our etcd2', corralEtcd2, true],
  ['our etcdctl', runCorralV2, 'etcd', realEtcd, hasRealEtcd],
  ['etcdctl', runRealV2, 'our etcd2', corralEtcd2, hasRealEtcdctl],
  ['etcdctl', runRealV2, 'etcd', realEtcd, hasRealEtcdctl && hasRealEtcd],
];

describe.each(readdirSync(goldenDir))('%s', (file) => {
  const goldens = readGoldens(join(goldenDir, file));
  const offline = file === 'unreachable.txt';
  const newRecordings: Golden[] = [];

  const selected = combinations.filter(([, run, , program, isInstalled]) => {
    const isRecorder = run === runRealV2 && program === realEtcd;
    if (!isInstalled || isUpdating) return isInstalled && isRecorder;
    return offline ? program === realEtcd || !hasRealEtcd : !isRecorder;
  });
  describe.each(selected)('%s', (_name, run, serverName, program) => {
    let server: RunningServer | undefined;
    let placeholders: IndexPlaceholders | undefined;

    beforeAll(async () => {
      if (offline) return;
      server = await startServer(program);
      placeholders = new IndexPlaceholders(server.clientUrl);
    });
    afterAll(() => server?.stop());

    it.each(goldens.map((golden) => [golden.line, golden] as const))(
      `against ${serverName}: etcdctl %s`,
      async (line, golden) => {
        const result = await runLine(run, line, server, placeholders);

        if (isUpdating) newRecordings.push({ ...golden, recorded: result });
        else if (run === runRealV2) expect(result).toEqual(golden.recorded);
        else expect(result).toEqual(golden.deviation?.result ?? golden.recorded);
      },
    );
  });

  afterAll(() => {
    if (newRecordings.length > 0) writeGoldens(join(goldenDir, file), newRecordings);
  });
});

describe('auth.txt with ETCDCTL_API unset', () => {
  it.each([corralEtcd2, ...(hasRealEtcd ? [realEtcd] : [])])(
    'matches the v2 recordings on %s',
    async (program) => {
      const server = await startServer(program);
      onTestFinished(() => server.stop());
      const mismatches: string[] = [];

      for (const { line, recorded, deviation } of readGoldens(join(goldenDir, 'auth.txt'))) {
        const result = await runLine(runCorralDualApi, line, server, undefined);
        if (!isDeepStrictEqual(result, deviation?.result ?? recorded)) mismatches.push(line);
      }

      // `role add root` fails in the recording, because v2 always has that role. With both APIs it
      // succeeds, because it adds the role to v3.
      expect(mismatches).toEqual(['role add root']);
    },
  );
});

it('has more than 180 recordings, and no declared deviation that equals its recording', () => {
  const goldens = readdirSync(goldenDir).flatMap((file) => readGoldens(join(goldenDir, file)));

  const redundantOverrides = goldens.filter(({ recorded, deviation }) => {
    return deviation !== undefined && JSON.stringify(deviation.result) === JSON.stringify(recorded);
  });

  expect(goldens.length).toBeGreaterThan(180);
  expect(redundantOverrides).toEqual([]);
});
