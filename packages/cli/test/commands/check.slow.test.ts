// Tests `corral check run` on fresh and existing clusters, including one that loses an acknowledged
// write. Also tests `corral check report` on the saved results.
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

// A default check takes about 90 s on an idle machine, and several times as long beside other clusters.
vi.setConfig({ testTimeout: 900_000, hookTimeout: 120_000 });

const home = createTempHome(afterAll);
const corral = (...args: readonly string[]): Promise<RunResult> => runInProcess(args, { home });
const recoveryErrorJson = '"findings":[{"kind":"not-recovered","text":"waited for health"}]';
/** A low request rate reduces the load on the members, and is still enough for a verdict. */
const check = (...args: readonly string[]): Promise<RunResult> =>
  corral('check', 'run', '--rate', '50', '--seed', '5', ...args);

afterAll(async () => {
  await corral('down', '--all');
});

it('a default check leaves out a read-only worker and its service, and loses quorum on request', async () => {
  const file = join(home, 'readonly.yaml');
  const settings = [
    'discovery: https://discovery.etcd.io/token',
    'listen-client-urls: http://$private_ipv4:2379',
    'proxy: readonly',
  ];
  const unit = {
    name: 'app.service',
    command: 'start',
    content: '[Service]\nExecStart=/bin/sleep 600\n',
  };
  const units = `  units: ${JSON.stringify([unit])}\n`;
  writeFileSync(file, `#cloud-config\ncoreos:\n  etcd2:\n    ${settings.join('\n    ')}\n${units}`);
  const up = await corral('up', 'readonly', '--runtime', 'process', '--cloud-config', `w1=${file}`);
  onTestFinished(async () => {
    await corral('down', 'readonly');
  });
  expect(up.code, up.stderr).toBe(0);

  const { code, stdout, stderr } = await check(
    '--verbose',
    '--time',
    '1s',
    '--lose-quorum',
    '--out',
    'readonly',
  );

  expect(code, stdout + stderr).toBe(0);
  expect(stderr).toMatch(/ loss-of-quorum +leader (n\d) · kill \1,n\d for .* · recovered /);
  expect(stdout).toMatch(/\n not covered .*read-only workers \(w1\)/);
  expect(stdout).not.toMatch(/\n not covered .*loss.of.quorum/);
  expect(stdout).toMatch(
    /^PASS {2}etcd is linearizable .*; your services were not tested; --fresh tests more\n/,
  );
  expect(stdout).toMatch(
    /\n tested +only etcd\n not tested +app.service; .*check-your-service.md\n/,
  );
});

describe('a schedule that could harm an existing cluster', () => {
  beforeAll(async () => {
    const { code, stderr } = await corral('up', 'three', '--workers', '0');
    expect(code, stderr).toBe(0);
    return () => corral('down', 'three');
  });

  it.each([
    [
      'loses the quorum',
      { faults: [{ kind: 'kill', nodes: ['primary', 'replica-1'], atMs: 0 }] },
      7,
      'round 1 of the schedule hits more members than "three" can lose',
    ],
    [
      'compacts',
      { step: 'compaction', faults: [] },
      8,
      'compaction is not available in this check',
    ],
  ])('is rejected if it %s', async (_, round, exitCode, message) => {
    const rounds = [{ restMs: 0, holdMs: 0, ...round }];
    writeFileSync(join(home, 'harmful.json'), JSON.stringify({ version: 1, rounds }));

    const { code, stderr } = await check('three', '--schedule', 'harmful.json', '--out', 'harmful');

    expect(stderr).toContain(message);
    expect(code).toBe(exitCode);
  });
});

describe('`corral check` without an existing cluster', () => {
  // The v3 API also enables the watch and lock workloads.
  it('passes on a temporary cluster and leaves only the results directory', async () => {
    const args = ['--api', 'v3', '--faults', 'kill', '--time', '1s'];
    const { code, stdout, stderr } = await check(...args);

    expect(code, stdout + stderr).toBe(0);
    expect(stdout).toMatch(
      /^PASS {2}etcd is linearizable in this run, and lost no acknowledged write\n/,
    );
    expect(stdout).toMatch(/\n acknowledged writes lost +0 of \d+\n linearizable +yes\n/);
    expect(stdout).toMatch(/\n faults +kill \d+, in \d+\.\d s\n members converged +after \d+ ms\n/);
    expect(stdout).toMatch(/\n watchers saw each event once {2}yes: \d+ events, 4 watchers\n/);
    expect(stdout).toMatch(/\n locks and leases correct {6}yes: [1-9]\d* acquisitions?\n/);
    expect(stdout).toMatch(
      / corral check run --workload watch,lock --faults kill --time 1s --seed 5 --clients 4 --rate 50 .*--fresh --central 3 --runtime process\n/,
    );
    expect(stderr).toMatch(/a fresh cluster "check-\w{6}" with 3 nodes[^]*\nseed 5\n/);
    expect(stderr).toMatch(/\nfaults on the leader: kill; then random faults, for 1 s in total\n/);
    expect(stderr).toMatch(/ kill +leader (n\d) · kill \1 for .* · recovered \d+\.\d s later/);
    expect(Cluster.list(home)).toEqual([]);
    expect(readdirSync(join(home, 'corral-check-5')).sort()).toEqual([
      'events.ndjson',
      'history.ndjson',
      'logs',
      'repro.sh',
      'schedule.json',
      'timeline.html',
    ]);
    expect(readFileSync(join(home, 'corral-check-5/timeline.html'), 'utf8')).toMatch(/>kill n\d</);
  });

  it('saves a schedule with roles, and replays it', async () => {
    const readSchedule = (dir: string): unknown =>
      JSON.parse(readFileSync(join(home, dir, 'schedule.json'), 'utf8'));
    const args = ['--api', 'v3', '--schedule', 'corral-check-5/schedule.json', '--out', 'replay'];

    const { code, stdout, stderr } = await check(...args, '--verbose');

    expect(code, stdout + stderr).toBe(0);
    expect(readSchedule('corral-check-5')).toMatchObject({
      rounds: [{ faults: [{ kind: 'kill', nodes: ['primary'] }] }],
    });
    expect(readSchedule('replay')).toEqual(readSchedule('corral-check-5'));
    expect(readFileSync(join(home, 'replay/timeline.html'), 'utf8')).toMatch(/>kill n\d</);
    expect(stdout).toMatch(/\n not covered +all other faults \(the run replayed a schedule\)\n/);
    expect(stdout).toMatch(/\n reproduce .* --schedule \S+\/replay\/schedule.json\n/);
  });

  it('uses both APIs, a worker and the aimed rounds by default', async () => {
    const { code, stdout, stderr } = await check('--verbose', '--out', 'default');

    expect(code, stdout + stderr).toBe(0);
    expect(stderr).toMatch(/clients use v2 and v3 through n1 n2 n3 w1, for \d+ s\n/);
    // On a busy host, a round may miss its situation, so this only requires that each has run.
    for (const round of [
      'lost-response',
      'lagging-follower',
      'deposed-leader',
      'isolated-leader',
      'snapshot-install',
      'stale-node-first',
      'crash-after-catch-up',
      '-during-writes',
      'loss-of-quorum',
    ])
      expect(stderr).toContain(round);
    expect(stdout).toMatch(/\n situations .*loss-of-quorum/);
    expect(stdout).toMatch(/\n not covered .*membership changes\n/);
    expect(stdout).toMatch(/ corral check run --time \d+s --seed 5 --clients 4 --rate 50 --fresh /);
    expect(stdout).toMatch(/\n audited responses +\d{3,}\n/);
    expect((await corral('check', 'report', 'default')).stdout).toBe(stdout);
  });

  it.for([true, false])(
    'replays a schedule with its own settings (recorded: %s)',
    async (isRecorded) => {
      const read = (dir: string) =>
        JSON.parse(readFileSync(join(home, dir, 'schedule.json'), 'utf8')) as { settings?: object };
      expect(read('default').settings).toHaveProperty('valueBytesMax');
      const settings = isRecorded ? { ...read('default').settings, snapshotCount: 77 } : undefined;
      const rounds = [{ step: 'compaction', restMs: 0, holdMs: 0, faults: [] }];
      writeFileSync(join(home, 'own.json'), JSON.stringify({ version: 1, settings, rounds }));

      const { code, stdout, stderr } = await check(
        '--schedule',
        'own.json',
        '--out',
        `own-${isRecorded}`,
      );

      expect(code, stdout + stderr).toBe(0);
      expect(read(`own-${isRecorded}`).settings).toEqual(settings);
    },
  );

  it('reports a violation in the history of the second API', async () => {
    const file = join(home, 'default/v3/history.ndjson');
    writeFileSync(file, readFileSync(file, 'utf8').replace('"value":"new"', '"value":"other"'));
    const { code, stdout } = await corral('check', 'report', 'default', '-o', 'json');

    expect(code).toBe(9);
    expect(JSON.parse(stdout)).toMatchObject({ apis: 'v2,v3', page: 'default/v3/timeline.html' });
  });

  it('refuses to boot a cluster that cannot tolerate losing a node', async () => {
    const { code, stderr } = await check('--fresh', '--central', '1');

    expect(code).toBe(7);
    expect(stderr).toContain(
      'the new cluster would have 1 central node and cannot tolerate losing one',
    );
    expect(stderr).toContain('--central 3');
    expect(stderr).not.toContain('a fresh cluster');
  });

  it('reaches the same verdict when `corral check report` reads the saved history', async () => {
    const byFile = await corral('check', 'report', 'corral-check-5/history.ndjson');
    expect(byFile.stdout).toContain(' corral-check-5/timeline.html\n');

    const { code, stdout } = await corral('check', 'report', 'corral-check-5', '-o', 'json');

    expect(code).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({
      schema: 1,
      verdict: 'pass',
      reason: null,
      linearizable: true,
      watch: true,
      locks: true,
      lost: 0,
      skippedChecks: [],
      tested: 'etcd',
      seed: 5,
      page: 'corral-check-5/timeline.html',
    });
  });

  it('fails if the cluster did not recover, even with a linearizable history', async () => {
    const file = join(home, 'corral-check-5/history.ndjson');
    const text = readFileSync(file, 'utf8')
      .replace(/"equalAfterMs":\d+,/, '')
      .replace('"findings":[]', recoveryErrorJson);
    writeFileSync(file, text);
    const { code, stdout } = await corral('check', 'report', 'corral-check-5', '--verbose');

    expect(code).toBe(6);
    expect(stdout).toMatch(/^FAIL {2}waited for health\n/);
    expect(stdout).toMatch(/\n linearizable +yes\n/);
    expect(stdout).toMatch(/\n members converged +no\n/);
  });
});

describe('`corral check` on an existing cluster', () => {
  beforeAll(async () => {
    const { code, stderr } = await corral('up', 'one', '--central', '1', '--workers', '0');
    expect(code, stderr).toBe(0);
  });

  it('fails and names the key if an acknowledged write is lost', async () => {
    const client = await Cluster.attach(home, 'one').client();
    const outDir = join(home, 'lossy');
    const running = check('--workload', 'set', '--faults', 'none', '--time', '2s', '--out', outDir);
    const deletedKey = await vi.waitFor(
      async () => {
        const { node } = await client.keys.get('/corral-check', { recursive: true });
        const key = node.nodes[0]?.nodes[0]?.nodes[0]?.key ?? '';
        await client.keys.delete(key);
        return key;
      },
      { timeout: 30_000, interval: 20 },
    );
    client.close();
    const { code, stdout } = await running;
    const report = await corral('check', 'report', 'lossy', '--verbose');

    expect(code, stdout).toBe(9);
    expect(stdout).toMatch(
      new RegExp(`^FAIL {2}${deletedKey}: .*\\n also found +an acknowledged write was lost`),
    );
    expect(report.code).toBe(9);
    expect(report.stdout).toMatch(/\n linearizable +no\n/);
    expect(report.stdout.split('\n')[0]).toBe(stdout.split('\n')[0]);
    expect(readFileSync(join(outDir, 'timeline.html'), 'utf8')).toContain('Not linearizable');
    expect(readFileSync(join(outDir, 'logs/n1.log'), 'utf8')).toContain('leader');
    expect(stdout).toMatch(/\n raft trace +\S*lossy\/raft\.html\n/);
    const raftPage = readFileSync(join(outDir, 'raft.html'), 'utf8');
    expect(raftPage).toContain('<td>n1</td><td>leader</td>');
    expect(raftPage).toMatch(/leader in term[^]*<mark>violation<[^]*The latest state/);
  });

  it('fails if a member crashes during the check, but not during an earlier one', async () => {
    const cluster = Cluster.attach(home, 'one');
    const client = await cluster.client();
    const readIndex = async (): Promise<number> => (await client.keys.get('')).etcdIndex;
    const indexBefore = await readIndex();
    const running = check('--time', '10s', '--out', 'crash');
    await vi.waitFor(async () => expect(await readIndex()).toBeGreaterThan(indexBefore + 20), {
      timeout: 30_000,
    });
    client.close();
    const { pid } = await cluster.resolve('n1');
    process.kill(pid ?? NaN, 'SIGKILL');
    const crashed = await running;
    // The check ends without waiting for the member to restart.
    await cluster.waitFor.healthy({ within: '60s' });
    const later = await check('--verbose', '--time', '1s', '--out', 'later');

    expect(crashed.stdout).toMatch(/^FAIL {2}etcd on n1 crashed \(code=killed/);
    expect(crashed.code).toBe(9);
    expect(readFileSync(join(home, 'crash/timeline.html'), 'utf8')).toContain('etcd on n1 crashed');
    expect(later.code, later.stdout + later.stderr).toBe(0);
    expect(later.stdout).toMatch(
      /\n not covered +workers \(there are none\); all faults \(the cluster cannot lose a member\).*loss of quorum/,
    );
  });

  it('passes with the `queue` workload', async () => {
    const { code, stdout, stderr } = await check(
      '--workload',
      'queue',
      '--faults',
      'none',
      '--time',
      '1s',
      '-o',
      'json',
    );

    expect(code, stdout).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'pass', workload: 'queue', lost: 0 });
    expect(stderr).toContain('running the workload for 1 s, without faults\n');
    expect(existsSync(join(home, 'corral-check-5-2'))).toBe(true);
  });

  it('deletes its keys after a run with --endpoints, and prints a command that reproduces the run', async () => {
    const { nodes } = await Cluster.attach(home, 'one').status();
    const url = nodes[0]?.clientUrls[0] ?? '';
    const client = await Cluster.attach(home, 'one').client();
    const before = (await client.keys.get('')).node.nodes.map(({ key }) => key);
    const args = ['--endpoints', url, '--nemesis', 'echo', '--time', '1s', '--out', 'external'];
    const first = await check(...args, '--verbose');
    const repeated = await corral(
      ...(/ reproduce +corral (.*)/.exec(first.stdout)?.[1] ?? '').split(' '),
    );
    const after = (await client.keys.get('')).node.nodes.map(({ key }) => key);
    client.close();

    expect(first.code, first.stdout + first.stderr).toBe(0);
    expect(first.stderr).toMatch(
      /^writing only under \/corral-check-\w{8}; these keys are deleted/,
    );
    expect(first.stdout).toMatch(/\n faults +nemesis 1, in /);
    expect(first.stdout).toMatch(/\n not covered +crashes \(the logs .* not read\)\n/);
    expect(repeated.code, repeated.stdout + repeated.stderr).toBe(0);
    expect(after).toEqual(before);
    expect(readFileSync(join(home, 'external/events.ndjson'), 'utf8')).toContain('"text":"start"');
    expect(readFileSync(join(home, 'external/nemesis.log'), 'utf8')).toMatch(/\nstop\n$/);
  });

  it('masks the secrets in the nemesis command and in its output', async () => {
    const { nodes } = await Cluster.attach(home, 'one').status();
    const nemesis = ['--nemesis', 'API_TOKEN=made-up-1; echo "used $API_TOKEN to"'];
    const args = ['--endpoints', nodes[0]?.clientUrls[0] ?? '', '--time', '1s', '--out', 'masked'];

    const { stdout, stderr } = await check(...args, ...nemesis, '--verbose');

    const dir = join(home, 'masked');
    const files = readdirSync(dir).map((name) => readFileSync(join(dir, name), 'utf8'));
    expect(files.join()).toContain('used (not shown) to start');
    expect([stdout, stderr, ...files].filter((text) => text.includes('made-up'))).toEqual([]);
  });

  it.each([
    [['--endpoints', 'a:1', '--faults', 'kill'], 'cannot inject faults into an external cluster'],
    [['--endpoints', 'a:1', '-n', 'one'], 'this option selects a Corral cluster'],
    [['--nemesis', './break.sh'], 'add --endpoints URL,URL'],
  ])('rejects the conflicting options %j', async (args, message) => {
    const { code, stderr } = await check(...args);

    expect(stderr).toContain(message);
    expect(code).toBe(2);
  });

  it('stops at Ctrl-C and checks the history recorded so far', async () => {
    const interrupt = new AbortController();
    const line = 'check run --faults none --rate 50 --time 5m -n one --out short';
    const running = runInProcess(line.split(' '), { home, signal: interrupt.signal });
    const client = await Cluster.attach(home, 'one').client();
    await vi.waitFor(() => client.keys.get('/corral-check'), { timeout: 30_000 });
    client.close();
    interrupt.abort();
    const { code, stdout } = await running;

    expect(code).toBe(130);
    expect(stdout).toMatch(
      /^PASS .*; no fault was injected\n acknowledged writes lost +0 of [1-9]/,
    );
    expect(stdout).toContain(' corral check run --workload register --faults none --time 5m ');
  });

  it.each([
    [['--workload', 'tree'], 2, '--workload tree: expected one of: register, set, queue'],
    [['--workload', 'set,lock', '--api', 'v2'], 2, '--workload lock needs the v3 API'],
    [['--faults', 'kill,fire'], 2, '--faults fire: expected one of: kill, pause, stop, partition'],
    [['--clients', 'many'], 2, '--clients many: expected a whole number'],
    [['--clients', '0'], 8, '0 clients: the number must be from 1 to 1000'],
    [['--time', '5ms'], 8, 'a check of 5 ms is too short'],
    [['--faults', 'kill'], 7, '"one" has 1 central node and cannot tolerate losing one'],
    [
      ['--central', '5'],
      2,
      '--central applies only to a cluster that the check boots: add --fresh',
    ],
    [['--faults', 'slow'], 8, '"one" has 1 central node, but slow needs at least two'],
    [['--faults', 'drop'], 5, 'fault drop is not available here'],
    [['--out', 'clusters'], 8, 'results need a directory of their own'],
  ])('rejects %j before injecting any fault', async (args, exitCode, message) => {
    const { code, stderr } = await check('-n', 'one', ...args);

    expect(stderr).toContain(message);
    expect(stderr).not.toMatch(/^seed /m);
    expect(code).toBe(exitCode);
  });
});
