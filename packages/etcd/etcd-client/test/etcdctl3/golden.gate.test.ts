// Golden tests. golden/*.txt holds command lines with the output of the real etcdctl 3.4
// (ETCDCTL_API=3). Our etcdctl is checked against them using our server and, if installed, the real
// etcd. Every store starts empty, so the revisions match.
//
// To record again (review the result):
//   UPDATE_GOLDENS=1 npx vitest run packages/etcd/etcd-client/test/etcdctl3
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { RunResult } from '../support/etcdctl.js';
import { runCorralV3, runRealV3 } from '../support/etcdctl.js';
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

/**
 * Commands that are not compared on etcd 3.4, whose JSON gateway hashes the whole database instead
 * of the key history.
 */
const skippedOnEtcd34 = new Set(['endpoint hashkv -w json', 'endpoint hashkv --rev 99']);

/**
 * A golden with this deviation reason expects fields that etcd 3.4 does not return, so it is
 * skipped on that server.
 */
const needsEtcd36Reason = 'etcdctl 3.6 prints more fields';

/** Masks the output that varies between servers and between runs. */
function maskVolatile(
  { stdout, stderr, code }: RunResult,
  server: RunningServer | undefined,
): RunResult {
  const mask = (text: string): string =>
    text
      // etcd 3.4 does not report these fields.
      .replace(/,"storageVersion":.*?"downgradeInfo":\{\}|,"hash_revision":\d+/g, '')
      .replaceAll(server?.clientUrl ?? '-', 'URL')
      .replaceAll(server?.clientUrl.replace('http://', '') ?? '-', 'HOST')
      .replaceAll(server?.peerUrl ?? '-', 'PEER')
      // Mask decimal IDs that follow a field name. A short ID would otherwise be mistaken for
      // another kind of value.
      .replace(/(?<=" ?: ?)\d{11,20}\b/g, 'NUMBER')
      // An ID with a leading zero is printed with a space in place of the zero.
      .replace(/(?<=Member|cluster) +(?=[0-9a-f]{14,16}\b)/g, ' ')
      .replace(/\b[0-9a-f]{14,16}\b/g, 'ID')
      .replace(/\b\d{16,20}\b/g, 'NUMBER')
      .replace(/\b\d{7,10}\b/g, 'HASH')
      .replace(/\b[\d.]+(?:ms|µs)|(?<=took = )[\d.]+s/g, 'TIME')
      .replace(/\b[\d.]+ [kG]B\b/g, 'SIZE')
      .replace(/(raft_?(?:applied)?_?(?:index|term)"|dbSize\w*") ?: ?\d+/gi, '$1:#')
      .replace(/("(?:Raft\w+|DBSize)" : )\d+/g, '$1#')
      .replace(/(, )\d+, \d+, \d+, (?=$|, , false$)/gm, '$1#, #, #, ')
      .replace(/(remaining\(|TTL" : |ttl":)29\d/g, '$1299')
      .replace(/\b3\.\d+\.\d+\b|(?<=API version: )3\.\d+/g, 'VERSION')
      // Column widths depend on the masked values.
      .replace(/^[|+].*/gm, (row) => row.replace(/ {2,}/g, ' ').replace(/-{2,}/g, '-'))
      .replace(/(?<=true \| false \| )\d+ \| \d+ \| \d+/g, '# | # | #')
      .replace(/(?<=INITIAL_CLUSTER=")[^"]+/, (cluster) => cluster.split(',').sort().join(','))
      .replaceAll('\0', '(NUL)')
      // Our help text is worded differently.
      .replace(/^NAME:\n[^]*/, 'HELP\n')
      .replace(/^(Error: [^\n]*)\n\n\1$/m, '$1')
      // Drop the original's log lines, and the per-endpoint errors that only our etcdctl prints
      // after a timeout.
      .replace(/^\{"level":"warn".*\n|^http:\/\/127\.0\.0\.1:1: .*\n/gm, '');
  return { stdout: mask(stdout), stderr: mask(stderr), code };
}

class Session {
  #lease = '0';

  async run(
    run: typeof runCorralV3,
    line: string,
    server: RunningServer | undefined,
  ): Promise<RunResult> {
    const [command = '', input] = line.split(' <');
    const args = (command.match(/"[^"]*"|\S+/g) ?? []).map((arg) =>
      (arg === 'EMPTY' ? '' : arg)
        .replace(/^"(.*)"$/, '$1')
        .replace('PEER', server?.peerUrl ?? '')
        .replace('MEMBER', server?.memberId ?? '')
        .replace('LEASE', this.#lease),
    );
    const endpoints = server?.clientUrl.replace('http://', '') ?? '127.0.0.1:1';
    // On a busy machine, etcdctl's default timeout of five seconds may be too short.
    const argv = server === undefined ? args : ['--command-timeout=60s', ...args];
    const result = await run(argv, { endpoints, input: input?.replaceAll('\\n', '\n') ?? '' });
    this.#lease = /^lease (\w+) granted with TTL\(300s\)/.exec(result.stdout)?.[1] ?? this.#lease;
    return maskVolatile(result, server);
  }
}

const hasRealEtcd = areInstalled(realEtcd);

describe.each(readdirSync(goldenDir))('%s', (file) => {
  const goldens = readGoldens(join(goldenDir, file));
  const isOffline = file === 'unreachable.txt';
  const servers = isUpdating || (hasRealEtcd && !isOffline) ? [realEtcd] : [];
  if (!isUpdating) servers.unshift(corralEtcd2);
  const newRecordings: Golden[] = [];

  describe.each(servers)('against %s', (program) => {
    const session = new Session();
    let server: RunningServer | undefined;
    beforeAll(async () => {
      if (!isOffline) server = await startServer(program);
    });
    afterAll(() => server?.stop());

    it.each(goldens.map((golden) => [golden.line, golden] as const))(
      'etcdctl %s',
      async (line, golden) => {
        const worksOnEtcd34 =
          !skippedOnEtcd34.has(line) && golden.deviation?.reason !== needsEtcd36Reason;
        if (!isUpdating && program === realEtcd && !worksOnEtcd34) return;
        const result = await session.run(isUpdating ? runRealV3 : runCorralV3, line, server);

        if (isUpdating) newRecordings.push({ ...golden, recorded: result });
        else expect(result).toEqual(golden.deviation?.result ?? golden.recorded);
      },
    );
  });

  afterAll(() => {
    if (newRecordings.length > 0) writeGoldens(join(goldenDir, file), newRecordings);
  });
});

if (isUpdating) areInstalled(realEtcdctl);
