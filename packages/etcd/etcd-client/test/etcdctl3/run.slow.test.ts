// Tests v3 commands that run until interrupted, start programs, or write files.
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rpcs } from '@corral/v3-protocol';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { evaluatePerf } from '../../src/etcdctl3/commands/check-perf.js';
import type { Io } from '../../src/command-line/io.js';
import { runEtcdctl3 } from '../../src/etcdctl3/run.js';
import type { RunResult } from '../support/etcdctl.js';
import { runCorralV3 } from '../support/etcdctl.js';
import { waitUntil } from '../support/clients.js';
import { fakeMember, sendJson } from '../support/fakes.js';
import { corralEtcd2, startServer } from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';

let server: RunningServer;
const dir = mkdtempSync(join(tmpdir(), 'corral-etcdctl3-'));
beforeAll(async () => (server = await startServer(corralEtcd2)));
afterAll(async () => {
  await server.stop();
  rmSync(dir, { recursive: true, force: true });
});

const etcdctl = (...args: readonly string[]): Promise<RunResult> =>
  runCorralV3(args, { endpoints: server.clientUrl });

type RunningCommand = {
  readonly output: () => string;
  readonly stop: () => void;
  readonly exitCode: Promise<number>;
};

/** Starts a long-running command. It receives `lines` on standard input, which then stays open. */
function startCommand(
  args: readonly string[],
  { lines = [], runProgram }: { lines?: readonly string[]; runProgram?: Io['runProgram'] } = {},
): RunningCommand {
  const interruptController = new AbortController();
  let output = '';
  const io: Io = {
    stdout: (text) => void (output += Buffer.from(text as string).toString()),
    stderr: (text) => void (output += text),
    readInput: () => Promise.resolve(''),
    readLine: () => Promise.resolve(''),
    readPassword: () => Promise.resolve(''),
    async *readLines() {
      yield* lines;
      await new Promise(() => undefined);
    },
    environment: { ETCDCTL_ENDPOINTS: server.clientUrl },
    signal: interruptController.signal,
    runProgram: runProgram ?? (() => Promise.resolve(0)),
  };
  const exitCode = runEtcdctl3(args, io);
  return { output: () => output, stop: () => interruptController.abort(), exitCode };
}

it('filters get results by create and mod revision', async () => {
  const json = await etcdctl('put', 'rev/a', '1', '-w', 'json');
  const firstRevision = Number(/"revision":(\d+)/.exec(json.stdout)?.[1]);
  await etcdctl('put', 'rev/b', '1');
  await etcdctl('put', 'rev/a', '2');
  const keys = async (flag: string): Promise<string> =>
    (await etcdctl('get', '--prefix', 'rev/', '--keys-only', flag)).stdout
      .replaceAll('\n', ' ')
      .trim();

  expect(await keys(`--max-create-rev=${firstRevision}`)).toBe('rev/a');
  expect(await keys(`--min-create-rev=${firstRevision + 1}`)).toBe('rev/b');
  expect(await keys(`--max-mod-rev=${firstRevision + 1}`)).toBe('rev/b');
  expect(await keys(`--min-mod-rev=${firstRevision + 2}`)).toBe('rev/a');
});

describe('watch', () => {
  it('prints changes from a revision until it is interrupted', async () => {
    await etcdctl('put', 'w/a', '1');
    const json = await etcdctl('get', 'w/a', '-w', 'json');
    const [, revision = ''] = /"mod_revision":(\d+)/.exec(json.stdout) ?? [];
    await etcdctl('del', 'w/a');
    const watch = startCommand(['watch', '--prefix', 'w/', '--rev', revision, '--prev-kv']);
    await waitUntil('two changes', () => watch.output().includes('DELETE\nw/a\n1\nw/a\n\n'));
    watch.stop();

    expect(watch.output()).toMatch(/^PUT\nw\/a\n1\n/);
    expect(await watch.exitCode).toBe(130);
  });

  it('runs a program for each change, and exits when the program fails', async () => {
    const invocations: unknown[] = [];
    const args = ['watch', 'x', '--rev=1', '--', 'program', '--flag'];
    const watch = startCommand(args, {
      runProgram: (program, { variables }) => {
        invocations.push([program, variables?.['ETCD_WATCH_KEY'], variables?.['ETCD_WATCH_VALUE']]);
        return Promise.resolve(invocations.length - 1);
      },
    });
    await etcdctl('put', 'x', 'a"b');
    await etcdctl('put', 'x', 'ü');

    expect(await watch.exitCode).toBe(1);
    expect(invocations).toEqual([
      [['program', '--flag'], '"x"', '"a\\"b"'],
      [['program', '--flag'], '"x"', '"ü"'],
    ]);
    expect(watch.output()).toContain('command ["program" "--flag"] error (exit status 1)\n');
  });

  it('reads several watch commands in interactive mode', async () => {
    await etcdctl('put', 'i/a', '1');
    const lines = ['watch i/a --rev 1', 'what', 'watch --prefix i/b --rev 1', 'watch'];
    const watch = startCommand(['watch', '-i'], { lines });
    await etcdctl('put', 'i/b1', '2');
    await waitUntil('both watches', () => watch.output().includes('PUT\ni/b1\n2\n'));
    await waitUntil('the first watch', () => watch.output().includes('PUT\ni/a\n1\n'));
    watch.stop();

    expect(watch.output()).toContain('Invalid command what (only support watch)\n');
    expect(watch.output()).toContain(
      'Invalid command watch (command type or key is not provided)\n',
    );
  });

  it('reports that the requested revision has been compacted', async () => {
    await etcdctl('put', 'c', '1');
    const [, revision = ''] = /"revision":(\d+)/.exec(
      (await etcdctl('get', 'c', '-w', 'json')).stdout,
    )!;
    await etcdctl('compaction', revision);

    expect(await etcdctl('watch', 'c', '--rev', '1')).toEqual({
      stdout: '',
      stderr:
        'watch was canceled (etcdserver: mvcc: required revision has been compacted)\n' +
        'Error: watch is canceled by the server\n',
      code: 5,
    });
  });

  it.each([
    [['watch'], {}, 'bad number of arguments'],
    [['watch', 'a', '--'], {}, 'bad number of arguments (found separator --, but no commands)'],
    [
      ['watch', 'a'],
      { ETCDCTL_WATCH_KEY: 'b' },
      'bad number of arguments (found conflicting environment key)',
    ],
    [
      ['watch'],
      { ETCDCTL_WATCH_RANGE_END: 'b' },
      'ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END="b"',
    ],
  ])('rejects %s with environment %o', async (args, environment, reason) => {
    const result = await runCorralV3(args, { endpoints: server.clientUrl, environment });

    expect(result).toEqual({ stdout: '', stderr: `Error: ${reason}\n`, code: 128 });
  });
});

it('sends downgrade requests and reports why a downgrade is rejected', async () => {
  const lines = ['validate 3.5', 'enable 3.x', 'cancel', 'validate'];
  const [olderVersion, malformedVersion, canceled, missingVersion] = await Promise.all(
    lines.map((line) => etcdctl('downgrade', ...line.split(' '), '--max-request-bytes=9')),
  );

  expect(olderVersion?.stderr).toBe('Error: etcdserver: invalid downgrade target version\n');
  expect(malformedVersion?.stderr).toBe(
    'Error: etcdserver: wrong downgrade target version format\n',
  );
  expect(canceled?.stdout).toBe('Downgrade cancel success, cluster version 3.6\n');
  expect(missingVersion).toMatchObject({
    code: 128,
    stderr: 'Error: TARGET_VERSION not provided\n',
  });
});

describe('lock', () => {
  it('has one holder at a time, and is released when the program exits', async () => {
    const first = startCommand(['lock', 'L']);
    await waitUntil('the lock', () => first.output().startsWith('L/'));
    const invocations: (string | undefined)[] = [];
    const second = startCommand(['lock', 'L', '--', 'sh', '-c', 'x'], {
      runProgram: (args, { variables }) => {
        invocations.push(...args, variables?.['ETCD_LOCK_KEY']);
        return Promise.resolve(3);
      },
    });
    const countKeys = async (): Promise<number> =>
      (await etcdctl('get', '--prefix', 'L/', '--keys-only')).stdout.match(/L\//g)?.length ?? 0;
    await waitUntil('the queue', async () => (await countKeys()) === 2);
    const invocationsWhileHeld = [...invocations];
    first.stop();

    expect([await first.exitCode, await second.exitCode]).toEqual([0, 3]);
    expect(invocationsWhileHeld).toEqual([]);
    expect(invocations).toEqual(['sh', '-c', 'x', expect.stringMatching(/^L\/[0-9a-f]+$/)]);
    expect(second.output()).toBe('Error: exit status 3\n');
    expect(await countKeys()).toBe(0);
  });

  it.each([
    ['lock', 'M'],
    ['elect', 'M', 'two'],
  ])('reports "context canceled" when %s is interrupted while waiting', async (...args) => {
    const first = startCommand(args);
    await waitUntil('the first holder', () => first.output().startsWith('M/'));
    const second = startCommand(args);
    await waitUntil('the queue', async () => {
      return (await etcdctl('get', '--prefix', 'M/', '-w', 'json')).stdout.includes('"count":2');
    });
    second.stop();
    const code = await second.exitCode;
    first.stop();

    expect([code, await first.exitCode]).toEqual([1, 0]);
    expect(second.output()).toBe('Error: context canceled\n');
  });
});

describe('elect', () => {
  it('prints each new leader to listeners', async () => {
    const listener = startCommand(['elect', '-l', 'E']);
    const first = startCommand(['elect', 'E', 'one']);
    const waitForLeader = (name: string, candidate: RunningCommand): Promise<void> =>
      waitUntil(`leader ${name}`, () => {
        return [candidate, listener].every((running) => running.output().includes(`\n${name}\n`));
      });
    await waitForLeader('one', first);
    const second = startCommand(['elect', 'E', 'two']);
    first.stop();
    await waitForLeader('two', second);
    second.stop();
    listener.stop();

    expect(await Promise.all([first.exitCode, second.exitCode, listener.exitCode])).toEqual([
      0, 0, 0,
    ]);
    expect(second.output()).toMatch(/^E\/[0-9a-f]+\ntwo\n$/);
  });
});

describe('snapshot', () => {
  it('saves a complete snapshot and reports its status', async () => {
    const path = join(dir, 'snapshot.db');
    await etcdctl('put', 's', '1');
    const saved = await etcdctl('snapshot', 'save', path);
    const status = await etcdctl('snapshot', 'status', path, '-w', 'json');
    const { stdout } = await etcdctl('get', 's', '-w', 'json');

    expect(saved).toEqual({ stdout: `Snapshot saved at ${path}\n`, stderr: '', code: 0 });
    expect(existsSync(`${path}.part`)).toBe(false);
    const { revision } = (JSON.parse(stdout) as { header: { revision: number } }).header;
    expect(JSON.parse(status.stdout)).toMatchObject({ revision });
  });

  it('fails when the member stops responding', async () => {
    const { url } = await fakeMember((response, { path }) => {
      if (path === '/v3/maintenance/snapshot') response.writeHead(200).flushHeaders();
    });
    const path = join(dir, 'cut.db');
    const saved = await runCorralV3(['snapshot', 'save', path], { endpoints: url });

    expect(saved.code).toBe(5);
    expect(saved.stderr).toContain('stopped responding');
    expect(existsSync(`${path}.part`)).toBe(false);
  });

  it('rejects save with several endpoints, and status with a missing file', async () => {
    const twoEndpoints = `${server.clientUrl},${server.clientUrl}`;
    const multiEndpointSave = await runCorralV3(['snapshot', 'save', join(dir, 'x')], {
      endpoints: twoEndpoints,
    });

    expect(multiEndpointSave.code).toBe(5);
    expect(multiEndpointSave.stderr).toContain('one selected node');
    expect(await etcdctl('snapshot', 'status', join(dir, 'none'))).toMatchObject({
      code: 1,
      stderr: `Error: stat ${join(dir, 'none')}: no such file or directory\n`,
    });
  });
});

it('copies existing keys and later changes with make-mirror', async () => {
  await etcdctl('put', 'from/a', '1');
  const args = ['make-mirror', server.clientUrl, '--prefix', 'from/', '--dest-prefix', 'to/'];
  const mirror = startCommand(args);
  const readDestination = async (): Promise<string> =>
    (await etcdctl('get', '--prefix', 'to/')).stdout.replaceAll('\n', ' ');
  const waitForCopy = (expected: string): Promise<void> =>
    waitUntil(expected, async () => (await readDestination()) === expected);
  await waitForCopy('to/a 1 ');
  // Deleting these keys at once yields more changes than fit into one transaction.
  for (const half of ['x', 'y']) {
    const puts = Array.from({ length: 65 }, (_, i) => `put from/a/${half}${i} 1\n`).join('');
    await runCorralV3(['txn'], { endpoints: server.clientUrl, input: `\n${puts}\n\n` });
  }
  await etcdctl('put', 'from/b', '2');
  await etcdctl('del', '--prefix', 'from/a');
  await waitForCopy('to/b 2 ');
  mirror.stop();

  expect(await mirror.exitCode).toBe(130);
});

it('prints the encoded message with -w protobuf', async () => {
  await etcdctl('put', 'p', '1');
  const output: Buffer[] = [];
  const stdout: Io['stdout'] = (bytes) => void output.push(Buffer.from(bytes as string));
  await runCorralV3(['get', 'p', '-w', 'protobuf'], { endpoints: server.clientUrl, stdout });

  expect(rpcs.range.response.decode(Buffer.concat(output))).toMatchObject({
    kvs: [{ key: 'p', value: '1' }],
    count: 1,
  });
});

it('reports that a cluster does not serve the v3 API', async () => {
  const v2OnlyMember = await fakeMember((response, { path }) => {
    if (path === '/version') sendJson(response, 200, { etcdserver: '2.3.8' });
    else response.writeHead(404).end('404 page not found\n');
  });
  const { host, port } = new URL(v2OnlyMember.url);
  const endpoints = `${host},localhost:${port}`;
  const result = await runCorralV3(['put', 'a', '1'], { endpoints });

  expect(result.code).toBe(1);
  expect(result.stderr).toMatch(
    /^Error: it does not serve the v3 API: start it with --enable-v3.*\n$/,
  );
});

it('check perf passes or fails on throughput, maximum latency and standard deviation', () => {
  const uniformLatencies = Array.from({ length: 60 * 150 }, () => 0.01);

  expect(evaluatePerf(uniformLatencies, 150)).toEqual([
    { ok: true, text: 'Throughput is 150 writes/s' },
    { ok: true, text: 'Slowest request took 0.010000s' },
    { ok: true, text: 'Stddev is 0.000000s' },
  ]);
  expect(evaluatePerf([0.01, 0.9], 150)).toEqual([
    { ok: false, text: 'Throughput too low: 0 writes/s' },
    { ok: false, text: 'Slowest request took too long: 0.900000s' },
    { ok: false, text: 'Stddev too high: 0.445000s' },
  ]);
});
