// Tests v3 commands that run until interrupted, start programs, or write files.
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rpcs } from '@corral/etcd3';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { judge } from '../../src/etcdctl3/check-perf.js';
import type { Io } from '../../src/command-line/io.js';
import { runEtcdctl3 } from '../../src/etcdctl3/run.js';
import type { Ran } from '../support/etcdctl.js';
import { ours3 as ours } from '../support/etcdctl.js';
import { until } from '../support/clients.js';
import { fakeMember, sendJson } from '../support/fakes.js';
import { ourEtcd, startServer } from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';

let server: RunningServer;
const folder = mkdtempSync(join(tmpdir(), 'corral-etcdctl3-'));
beforeAll(async () => (server = await startServer(ourEtcd)));
afterAll(async () => {
  await server.stop();
  rmSync(folder, { recursive: true, force: true });
});

const etcdctl = (...words: readonly string[]): Promise<Ran> =>
  ours(words, { endpoints: server.clientUrl });

type Running = {
  readonly shown: () => string;
  readonly stop: () => void;
  readonly ended: Promise<number>;
};

/** Starts a long-running command. It receives `lines` on standard input, which then stays open. */
function begin(
  words: readonly string[],
  { lines = [], runProgram }: { lines?: readonly string[]; runProgram?: Io['runProgram'] } = {},
): Running {
  const interrupted = new AbortController();
  let shown = '';
  const io: Io = {
    stdout: (text) => void (shown += Buffer.from(text as string).toString()),
    stderr: (text) => void (shown += text),
    readInput: () => Promise.resolve(''),
    readLine: () => Promise.resolve(''),
    readPassword: () => Promise.resolve(''),
    async *readLines() {
      yield* lines;
      await new Promise(() => undefined);
    },
    environment: { ETCDCTL_ENDPOINTS: server.clientUrl },
    signal: interrupted.signal,
    runProgram: runProgram ?? (() => Promise.resolve(0)),
  };
  const ended = runEtcdctl3(words, io);
  return { shown: () => shown, stop: () => interrupted.abort(), ended };
}

it('filters get results by create and mod revision', async () => {
  const json = await etcdctl('put', 'rev/a', '1', '-w', 'json');
  const first = Number(/"revision":(\d+)/.exec(json.stdout)?.[1]);
  await etcdctl('put', 'rev/b', '1');
  await etcdctl('put', 'rev/a', '2');
  const keys = async (flag: string): Promise<string> =>
    (await etcdctl('get', '--prefix', 'rev/', '--keys-only', flag)).stdout
      .replaceAll('\n', ' ')
      .trim();

  expect(await keys(`--max-create-rev=${first}`)).toBe('rev/a');
  expect(await keys(`--min-create-rev=${first + 1}`)).toBe('rev/b');
  expect(await keys(`--max-mod-rev=${first + 1}`)).toBe('rev/b');
  expect(await keys(`--min-mod-rev=${first + 2}`)).toBe('rev/a');
});

describe('watch', () => {
  it('prints changes from a revision until it is interrupted', async () => {
    await etcdctl('put', 'w/a', '1');
    const json = await etcdctl('get', 'w/a', '-w', 'json');
    const [, revision = ''] = /"mod_revision":(\d+)/.exec(json.stdout) ?? [];
    await etcdctl('del', 'w/a');
    const watch = begin(['watch', '--prefix', 'w/', '--rev', revision, '--prev-kv']);
    await until('two changes', () => watch.shown().includes('DELETE\nw/a\n1\nw/a\n\n'));
    watch.stop();

    expect(watch.shown()).toMatch(/^PUT\nw\/a\n1\n/);
    expect(await watch.ended).toBe(130);
  });

  it('runs a program for each change, and exits when the program fails', async () => {
    const ran: unknown[] = [];
    const words = ['watch', 'x', '--rev=1', '--', 'program', '--flag'];
    const watch = begin(words, {
      runProgram: (program, { variables }) => {
        ran.push([program, variables?.['ETCD_WATCH_KEY'], variables?.['ETCD_WATCH_VALUE']]);
        return Promise.resolve(ran.length - 1);
      },
    });
    await etcdctl('put', 'x', 'a"b');
    await etcdctl('put', 'x', 'ü');

    expect(await watch.ended).toBe(1);
    expect(ran).toEqual([
      [['program', '--flag'], '"x"', '"a\\"b"'],
      [['program', '--flag'], '"x"', '"ü"'],
    ]);
    expect(watch.shown()).toContain('command ["program" "--flag"] error (exit status 1)\n');
  });

  it('reads several watch commands in interactive mode', async () => {
    await etcdctl('put', 'i/a', '1');
    const lines = ['watch i/a --rev 1', 'what', 'watch --prefix i/b --rev 1', 'watch'];
    const watch = begin(['watch', '-i'], { lines });
    await etcdctl('put', 'i/b1', '2');
    await until('both watches', () => watch.shown().includes('PUT\ni/b1\n2\n'));
    await until('the first watch', () => watch.shown().includes('PUT\ni/a\n1\n'));
    watch.stop();

    expect(watch.shown()).toContain('Invalid command what (only support watch)\n');
    expect(watch.shown()).toContain(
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
  ])('rejects %s with environment %o', async (words, environment, why) => {
    const ran = await ours(words, { endpoints: server.clientUrl, environment });

    expect(ran).toEqual({ stdout: '', stderr: `Error: ${why}\n`, code: 128 });
  });
});

it('sends downgrade requests and reports why a downgrade is rejected', async () => {
  const lines = ['validate 3.5', 'enable 3.x', 'cancel', 'validate'];
  const [older, none, cancelled, nothing] = await Promise.all(
    lines.map((line) => etcdctl('downgrade', ...line.split(' '), '--max-request-bytes=9')),
  );

  expect(older?.stderr).toBe('Error: etcdserver: invalid downgrade target version\n');
  expect(none?.stderr).toBe('Error: etcdserver: wrong downgrade target version format\n');
  expect(cancelled?.stdout).toBe('Downgrade cancel success, cluster version 3.6\n');
  expect(nothing).toMatchObject({ code: 128, stderr: 'Error: TARGET_VERSION not provided\n' });
});

describe('lock', () => {
  it('has one holder at a time, and is released when the program exits', async () => {
    const first = begin(['lock', 'L']);
    await until('the lock', () => first.shown().startsWith('L/'));
    const ran: (string | undefined)[] = [];
    const second = begin(['lock', 'L', '--', 'sh', '-c', 'x'], {
      runProgram: (words, { variables }) => {
        ran.push(...words, variables?.['ETCD_LOCK_KEY']);
        return Promise.resolve(3);
      },
    });
    const keys = async (): Promise<number> =>
      (await etcdctl('get', '--prefix', 'L/', '--keys-only')).stdout.match(/L\//g)?.length ?? 0;
    await until('the queue', async () => (await keys()) === 2);
    const early = [...ran];
    first.stop();

    expect([await first.ended, await second.ended]).toEqual([0, 3]);
    expect(early).toEqual([]);
    expect(ran).toEqual(['sh', '-c', 'x', expect.stringMatching(/^L\/[0-9a-f]+$/)]);
    expect(second.shown()).toBe('Error: exit status 3\n');
    expect(await keys()).toBe(0);
  });

  it.each([
    ['lock', 'M'],
    ['elect', 'M', 'two'],
  ])('reports "context canceled" when %s is interrupted while waiting', async (...words) => {
    const first = begin(words);
    await until('the first holder', () => first.shown().startsWith('M/'));
    const second = begin(words);
    await until('the queue', async () => {
      return (await etcdctl('get', '--prefix', 'M/', '-w', 'json')).stdout.includes('"count":2');
    });
    second.stop();
    const code = await second.ended;
    first.stop();

    expect([code, await first.ended]).toEqual([1, 0]);
    expect(second.shown()).toBe('Error: context canceled\n');
  });
});

describe('elect', () => {
  it('prints each new leader to listeners', async () => {
    const listener = begin(['elect', '-l', 'E']);
    const first = begin(['elect', 'E', 'one']);
    const both = (name: string, one: Running): Promise<void> =>
      until(`leader ${name}`, () => {
        return [one, listener].every((running) => running.shown().includes(`\n${name}\n`));
      });
    await both('one', first);
    const second = begin(['elect', 'E', 'two']);
    first.stop();
    await both('two', second);
    second.stop();
    listener.stop();

    expect(await Promise.all([first.ended, second.ended, listener.ended])).toEqual([0, 0, 0]);
    expect(second.shown()).toMatch(/^E\/[0-9a-f]+\ntwo\n$/);
  });
});

describe('snapshot', () => {
  it('saves a complete snapshot and reports its status', async () => {
    const path = join(folder, 'snapshot.db');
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
    const path = join(folder, 'cut.db');
    const saved = await ours(['snapshot', 'save', path], { endpoints: url });

    expect(saved.code).toBe(5);
    expect(saved.stderr).toContain('stopped responding');
    expect(existsSync(`${path}.part`)).toBe(false);
  });

  it('rejects saving from several endpoints, and the status of a missing file', async () => {
    const twice = `${server.clientUrl},${server.clientUrl}`;
    const many = await ours(['snapshot', 'save', join(folder, 'x')], { endpoints: twice });

    expect(many.code).toBe(5);
    expect(many.stderr).toContain('one selected node');
    expect(await etcdctl('snapshot', 'status', join(folder, 'none'))).toMatchObject({
      code: 1,
      stderr: `Error: stat ${join(folder, 'none')}: no such file or directory\n`,
    });
  });
});

it('copies existing keys and later changes with make-mirror', async () => {
  await etcdctl('put', 'from/a', '1');
  const words = ['make-mirror', server.clientUrl, '--prefix', 'from/', '--dest-prefix', 'to/'];
  const mirror = begin(words);
  const copied = async (): Promise<string> =>
    (await etcdctl('get', '--prefix', 'to/')).stdout.replaceAll('\n', ' ');
  const untilCopied = (wanted: string): Promise<void> =>
    until(wanted, async () => (await copied()) === wanted);
  await untilCopied('to/a 1 ');
  // Deleting these keys at once yields more changes than fit into one transaction.
  for (const half of ['x', 'y']) {
    const puts = Array.from({ length: 65 }, (_, i) => `put from/a/${half}${i} 1\n`).join('');
    await ours(['txn'], { endpoints: server.clientUrl, input: `\n${puts}\n\n` });
  }
  await etcdctl('put', 'from/b', '2');
  await etcdctl('del', '--prefix', 'from/a');
  await untilCopied('to/b 2 ');
  mirror.stop();

  expect(await mirror.ended).toBe(130);
});

it('prints the encoded message with -w protobuf', async () => {
  await etcdctl('put', 'p', '1');
  const output: Buffer[] = [];
  const stdout: Io['stdout'] = (bytes) => void output.push(Buffer.from(bytes as string));
  await ours(['get', 'p', '-w', 'protobuf'], { endpoints: server.clientUrl, stdout });

  expect(rpcs.range.response.decode(Buffer.concat(output))).toMatchObject({
    kvs: [{ key: 'p', value: '1' }],
    count: 1,
  });
});

it('reports that a cluster does not serve the v3 API', async () => {
  const old = await fakeMember((response, { path }) => {
    if (path === '/version') sendJson(response, 200, { etcdserver: '2.3.8' });
    else response.writeHead(404).end('404 page not found\n');
  });
  const { host, port } = new URL(old.url);
  const endpoints = `${host},localhost:${port}`;
  const ran = await ours(['put', 'a', '1'], { endpoints });

  expect(ran.code).toBe(1);
  expect(ran.stderr).toMatch(
    /^Error: it does not serve the v3 API: start it with --enable-v3.*\n$/,
  );
});

it('evaluates throughput, the slowest write and the standard deviation in check perf', () => {
  const even = Array.from({ length: 60 * 150 }, () => 0.01);

  expect(judge(even, 150)).toEqual([
    { ok: true, text: 'Throughput is 150 writes/s' },
    { ok: true, text: 'Slowest request took 0.010000s' },
    { ok: true, text: 'Stddev is 0.000000s' },
  ]);
  expect(judge([0.01, 0.9], 150)).toEqual([
    { ok: false, text: 'Throughput too low: 0 writes/s' },
    { ok: false, text: 'Slowest request took too long: 0.900000s' },
    { ok: false, text: 'Stddev too high: 0.445000s' },
  ]);
});
