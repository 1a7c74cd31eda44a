// Tests output formats, cluster selection, dry runs, confirmation, timeouts, following logs and
// Ctrl-C on one small cluster.
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { runAsSubprocess, runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

const home = createTempHome(afterAll);
const corral = (...args: readonly string[]): Promise<RunResult> => runInProcess(args, { home });
const smallCluster = ['--central', '1', '--workers', '1'];
const planFile = join(home, 'clusters', 'ops', 'plan.json');
const logFile = join(home, 'clusters', 'ops', 'nodes', 'n1', 'log', 'etcd2.service.log');

beforeAll(async () => {
  const { code, stderr } = await corral('up', 'ops', ...smallCluster);
  expect(code, stderr).toBe(0);
});

afterAll(async () => {
  await corral('down', '--all');
});

describe('output formats', () => {
  it('supports `-o name`, `-o yaml` and `-o wide` in list commands', async () => {
    expect((await corral('ls', '-o', 'name')).stdout).toBe('ops\n');
    expect((await corral('node', 'ls', '-o', 'name')).stdout).toBe('n1\nw1\n');
    expect((await corral('status', '-o', 'name')).stdout).toBe('n1\nw1\n');
    expect((await corral('fault', 'ls', '-o', 'name')).stdout).toBe('');
    expect((await corral('status', '-o', 'yaml')).stdout).toMatch(/^schema: 1\nname: ops\n/);
    expect((await corral('status', '-o', 'wide')).stdout).toMatch(/STORE +HOSTNAME +PID +MEMBER/);
    expect((await corral('ls', '-o', 'wide')).stdout).toContain(join(home, 'clusters', 'ops'));
  });

  it('rejects `-o wide` for `corral stop` and lists the supported formats', async () => {
    const { code, stderr } = await corral('stop', '-o', 'wide');

    expect(code).toBe(2);
    expect(stderr).toContain('-o wide: expected one of: table, json, yaml\n');
    expect((await corral('status', '-o', 'json')).stdout).toContain('"state":"healthy"');
  });

  it("prints a node's details as text or JSON with `corral node inspect`", async () => {
    const { stdout } = await corral('node', 'inspect', 'n1');
    const json = JSON.parse((await corral('node', 'inspect', 'n1', '-o', 'json')).stdout) as object;

    expect(stdout).toMatch(/^name +n1\ncluster +ops\nrole +central\nstate +running\n/);
    expect(stdout).toContain(logFile);
    expect(json).toMatchObject({ name: 'n1', cluster: 'ops', state: 'running', log: logFile });
    expect((await corral('node', 'inspect', 'n9')).stderr).toContain('E_UNKNOWN_NODE (3)');
  });

  it('truncates table rows on a narrow ASCII terminal, but not JSON', async () => {
    const terminal = { screen: true, width: 20, unicode: false };
    const { stdout } = await runInProcess(['status'], { home, terminal });
    const json = await runInProcess(['status', '-o', 'json'], { home, terminal });

    const table = stdout.split('\n').filter((line) => /^(NODE|n1|w1)/.test(line));
    expect(table.map((line) => line.length)).toEqual([22, 22, 22]);
    expect(table[0]).toMatch(/\.\.\.$/);
    expect(() => JSON.parse(json.stdout) as unknown).not.toThrow();
  });
});

it('creates no data directory if `corral export` is rejected', async () => {
  const [dataDir, outDir] = [join(home, 'data'), join(home, 'out')];
  mkdirSync(outDir);
  writeFileSync(join(outDir, 'compose.yaml'), 'mine');

  const multiFile = await corral('export', 'cloud-config', '--data', dataDir);
  const conflicting = await corral('export', 'compose', '--data', dataDir, '--out', outDir);

  expect(multiFile.stderr).toContain('cloud-config export consists of 2 files: use --out DIR');
  expect(conflicting.stderr).toContain('compose.yaml already exists');
  expect(existsSync(dataDir)).toBe(false);
});

it('writes an absolute data path when exporting to stdout, and a relative one with --out', async () => {
  const [dataDir, outDir] = [join(home, 'my data'), join(home, 'machines')];
  const onStdout = await corral('export', 'compose', 'ops', '--data', dataDir);
  rmSync(dataDir, { recursive: true });
  await corral('export', 'compose', 'ops', '--data', dataDir, '--out', outDir);

  expect(onStdout.stdout).toContain(`source: ${JSON.stringify(dataDir)}, `);
  expect(readFileSync(join(outDir, 'compose.yaml'), 'utf8')).toContain('source: "../my data", ');
});

it.each([
  ['a:b', 'plain-out', 'treats ":" as a separator'],
  ['plain-data', 'c:d', 'treats ":" as a separator'],
  ['a\nb', 'plain-out', 'control character'],
])(
  'rejects --data %j with --out %j, whose restore commands would fail',
  async (data, out, message) => {
    const [dataDir, outDir] = [join(home, data), join(home, out)];

    const { stderr } = await corral(
      'export',
      'compose',
      'ops',
      '--store',
      'etcd',
      '--data',
      dataDir,
      '--out',
      outDir,
    );

    expect(stderr).toContain(message);
    expect([dataDir, outDir].filter((dir) => existsSync(dir))).toEqual([]);
  },
);

it('exports a data path that scp cannot mistake for a host', async () => {
  const outDir = join(home, 'dots');
  const args = ['--data', join(outDir, '..a:b'), '--out', outDir, '-o', 'json'];

  expect((await corral('export', 'swarm', 'ops', ...args)).stdout).toContain('scp -r ./..a:b ');
});

it('reuses volume names across exports, except for an export with --data', async () => {
  const exportVolumes = async (...args: readonly string[]): Promise<string> => {
    const { stdout } = await corral('export', 'compose', 'ops', ...args);
    return stdout.slice(stdout.indexOf('\nvolumes:\n'));
  };
  const volumes = await exportVolumes();

  expect(volumes).toMatch(/name: ops-\w+-n1\n/);
  expect(await exportVolumes('--store', 'etcd')).toBe(volumes);
  expect(await exportVolumes('--data', join(home, 'newer'))).not.toBe(volumes);
});

it('tells the user how to build the image that an export needs', async () => {
  const { stdout, stderr } = await corral('export', 'compose', 'ops');

  const [, image] = /^ {2}image: (\S+)$/m.exec(stdout)!;
  expect(stderr).toContain(
    `${image}: it is not published in any registry; build it with "corral image build etcd2"`,
  );
});

it.each(['corral', 'etcd'])(
  'exports only the data with `--store %s`, and boots a cluster from it',
  async (store) => {
    const dataDir = join(home, `data-only-${store}`);
    await corral('etcdctl', '-n', 'ops', 'put', 'kept', 'here');

    const written = await corral('export', '-n', 'ops', '--store', store, '--data', dataDir);
    const twice = await corral('export', '-n', 'ops', '--store', store, '--data', dataDir);
    const up = ['up', 'again', '--central', '1', '--workers', '0'];
    const imported = await corral(...up, '--from', dataDir);
    const otherData = await corral(...up, '--from', home);
    const readResult = await corral('etcdctl', '-n', 'again', 'get', 'kept');
    await corral('down', 'again');
    const missingData = await corral(...up, '--from', join(home, 'none'));

    expect(written.stdout).toBe(`${dataDir}\n`);
    const start = store === 'etcd' ? 'etcd --data-dir' : 'corral up NAME --from';
    expect(written.stderr).toContain(`to start from this data: ${start} ${dataDir}\n`);
    expect(twice.stderr).toContain(`${dataDir} already exists, and export does not overwrite it`);
    expect(imported.stdout).toMatch(/^ {2}data {3}\d+ keys? at revision \d+, /m);
    expect(otherData.stderr).toContain(`your options differ from it: data: ${dataDir} -> ${home}`);
    expect(readResult.stdout).toBe('kept\nhere\n');
    expect([missingData.code, existsSync(join(home, 'clusters', 'again'))]).toEqual([8, false]);
    expect(missingData.stderr).toContain(`--from: ${join(home, 'none')} does not exist`);
  },
);

it('leaves no data behind when an export is interrupted', async () => {
  const args = ['export', 'compose', 'ops', '--data', join(home, 'cut')];
  const { code, stdout } = await runInProcess(args, { home, signal: AbortSignal.abort() });

  expect([code, stdout]).toEqual([130, '']);
  expect(readdirSync(home).filter((name) => name.startsWith('cut'))).toEqual([]);
});

describe('cluster selection', () => {
  it('announces an implicitly selected cluster and the reason on stderr', async () => {
    const implicit = await corral('status');
    const explicit = await corral('status', '-n', 'ops');
    const quiet = await corral('status', '-q');
    const environment = { CORRAL_NAME: 'ops' };
    const fromEnvironment = await runInProcess(['status'], { home, environment });

    expect(implicit.stderr).toBe('cluster "ops" (the only one)\n');
    expect(fromEnvironment.stderr).toBe('cluster "ops" (CORRAL_NAME)\n');
    expect([explicit.stderr, quiet.stderr]).toEqual(['', '']);
  });

  it('selects the only running cluster among several', async () => {
    const otherDir = join(home, 'clusters', 'default');
    const plan = readFileSync(planFile, 'utf8').replaceAll('"ops"', '"default"');
    mkdirSync(otherDir);
    writeFileSync(join(otherDir, 'plan.json'), plan);

    const { stderr } = await corral('status');
    rmSync(otherDir, { recursive: true });

    expect(stderr).toBe('cluster "ops" (the only one running)\n');
  });

  it('rejects two different cluster names', async () => {
    const { code, stderr } = await corral('status', 'ops', '-n', 'other');
    const withAll = await corral('down', 'ops', '--all');

    expect(code).toBe(2);
    expect(stderr).toContain(
      'two clusters were named: "ops" as an argument and "other" with --name. Specify only one',
    );
    expect(withAll.stderr).toContain('specify either a cluster name ("ops") or --all, not both');
  });
});

describe('destructive commands', () => {
  it('only describes the effect with --dry-run', async () => {
    const down = await corral('down', 'ops', '--dry-run');
    const rm = await corral('node', 'rm', 'w1', '--dry-run', '-n', 'ops');
    const recreate = await corral('up', 'ops', '--recreate', '--dry-run');
    const unchanged = await corral('up', 'ops', '--dry-run');
    const fresh = await corral('up', 'new', '--dry-run');

    expect(down.stdout).toMatch(/^would remove 2 nodes of ops \(n1 w1\), [\d.]+ MiB in \//);
    expect(rm.stdout).toMatch(/^would remove w1 \(worker\) with [\d.]+ \w+ of data\n$/);
    expect(recreate.stdout).toMatch(
      /^would remove "ops": 2 nodes with [\d.]+ MiB of data\nwould boot "ops" with 3 central nodes/,
    );
    expect(unchanged.stdout).toBe('would leave "ops" with its 2 nodes\n');
    expect(fresh.stdout).toBe('would boot "new" with 3 central nodes and 2 workers\n');
    expect((await corral('status', '-o', 'json')).stdout).toContain('"state":"healthy"');
  });

  it('reports the same errors and warnings for `corral up` with --dry-run as without it', async () => {
    const badName = await corral('up', 'BAD NAME', '--dry-run');
    const tooMany = await corral('up', 'new', '--central', '500', '--dry-run');
    const conflicting = await corral('up', 'ops', '--central', '3', '--dry-run');
    const unchanged = await corral('up', 'ops', '--dry-run', '-o', 'json');
    const fresh = await corral('up', 'new', '--dry-run', '-o', 'json');
    const file = join(home, 'worker.yaml');
    writeFileSync(file, '#cloud-config\nusers: [{name: a, ssh_authorized_keys: [b]}]\n');
    const warned = await corral('up', 'new', '--dry-run', '--cloud-config', `worker=${file}`);

    expect(warned.stderr).toMatch(/^ {2}warning {2}\S+worker\.yaml:2:\d+ .*key/m);
    expect([badName.code, tooMany.code, conflicting.code]).toEqual([8, 8, 4]);
    expect(conflicting.stderr).toContain('central: 1 -> 3');
    expect(JSON.parse(unchanged.stdout)).toMatchObject({
      name: 'ops',
      would: 'leave',
      changes: [],
      removes: false,
    });
    expect(JSON.parse(fresh.stdout)).toMatchObject({ name: 'new', would: 'boot', central: 3 });
  });

  it('asks for confirmation on `corral up --recreate`, and keeps the cluster on an empty reply', async () => {
    const questions: string[] = [];
    const prompt = (question: string): Promise<string> => {
      questions.push(question);
      return Promise.resolve('');
    };

    const { code, stderr } = await runInProcess(['up', 'ops', '--recreate', ...smallCluster], {
      home,
      ask: prompt,
    });

    expect(code).toBe(1);
    expect(questions[0]).toMatch(
      /^This removes "ops": 2 nodes with [\d.]+ MiB of data\. Continue\?/,
    );
    expect(stderr).toContain('not confirmed: "ops" was not changed');
    expect((await corral('status', '-o', 'json')).stdout).toContain('"state":"healthy"');
  });

  it('removes nothing on `corral up --recreate` if the cloud-config is invalid', async () => {
    const file = join(home, 'bad.yaml');
    writeFileSync(file, '#cloud-config\ncoreos:\n  etcd2: [1, 2\n');

    const args = ['up', 'ops', '--recreate', '--yes', '--cloud-config', `central=${file}`];
    const { code } = await corral(...args);

    expect(code).toBe(8);
    expect((await corral('status', '-o', 'json')).stdout).toContain('"state":"healthy"');
  });
});

describe('timeouts and long-running commands', () => {
  it('removes the new node when `corral node add` times out', async () => {
    const { code, stderr } = await corral('node', 'add', '-n', 'ops', '--timeout', '1ms');

    expect(code).toBe(6);
    expect(stderr).toMatch(/E_TIMEOUT \(6\) {2}corral node add timed out after 1ms/);
    expect(stderr).toContain('The new node is removed');
    expect((await corral('node', 'ls', '-o', 'name')).stdout).toBe('n1\nw1\n');
  });

  it('removes the new cluster before exiting when `corral up` times out', async () => {
    const { code, stderr } = await corral('up', 'late', ...smallCluster, '--timeout', '150ms');

    expect(code).toBe(6);
    expect(stderr).toMatch(/corral up timed out after 150ms.*"late" is removed, with its/);
    expect(stderr).toContain('increase the timeout: --timeout 2m');
    expect(existsSync(join(home, 'clusters', 'late'))).toBe(false);
  });

  it('exits with 130 on Ctrl-C during `corral status -w` and `corral logs -f`', async () => {
    const runUntilOutput = (args: readonly string[], expected: string): Promise<RunResult> => {
      const interrupt = new AbortController();
      const onStdout = (text: string): void => {
        if (text.includes(expected)) interrupt.abort();
      };
      return runInProcess([...args, '-n', 'ops'], { home, signal: interrupt.signal, onStdout });
    };
    const watched = await runUntilOutput(['status', '-w'], 'HEALTHY');
    const followed = await runUntilOutput(['logs', '-f'], '{"time"');

    expect([watched.code, followed.code]).toEqual([130, 130]);
    expect(watched.stdout.match(/HEALTHY/g)?.length).toBe(1);
    expect(followed.stdout).toMatch(/^n1 {2}\{"time"/m);
  });

  it('follows the log of a unit that does not exist yet', async () => {
    const lateLog = join(dirname(logFile), 'late.service.log');
    let output = '';
    const result = await runAsSubprocess(['logs', '-f', 'n1', '--unit', 'late', '-n', 'ops'], {
      home,
      onOutput: (text, kill) => {
        output += text;
        if (text.includes('waiting for it')) appendFileSync(lateLog, 'it came\n');
        if (output.includes('it came\n')) kill('SIGINT');
      },
    });

    expect(result.stderr).toBe('no log of late on n1 yet; waiting for it\n');
    expect(result.stdout).toBe('it came\n');
    expect(result.code).toBe(130);
  });

  it('shows cluster events in `corral logs -f` on a terminal or with --events', async () => {
    const interrupt = new AbortController();
    const output = { screen: '', pipe: '', withEvents: '' };
    const follow = (
      target: keyof typeof output,
      screen: boolean,
      ...extraArgs: string[]
    ): Promise<RunResult> =>
      runInProcess(['logs', '-f', '-n', 'ops', ...extraArgs], {
        home,
        signal: interrupt.signal,
        terminal: { screen },
        onStdout: (text) => (output[target] += text),
      });
    const following = [
      follow('screen', true),
      follow('pipe', false),
      follow('withEvents', false, '--events', '--grep', 'no line'),
    ];
    // Wait until the commands have started following.
    await vi.waitFor(() => {
      expect(output.screen).toMatch(/^-- .*n1 became leader/m);
      expect(output.withEvents).toContain('n1 became leader');
    }, 30_000);

    await corral('fault', 'kill', 'w1', '-n', 'ops');
    await corral('stop', 'ops');
    await corral('start', 'ops');
    await vi.waitFor(() => {
      expect(output.screen).toMatch(/w1 was killed[^]+\n-- \S+ {2}n1 became leader, term \d+ --\n/);
      expect(output.withEvents).toMatch(/"msg":"n1 became leader[^]+"msg":"n1 became leader/);
    }, 30_000);
    interrupt.abort();
    await Promise.all(following);

    expect(output.screen).toMatch(/^-- [\d:.]+ {2}fault #1: w1 was killed --$/m);
    const events = output.withEvents
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line.replace(/^-- {2}/, '')) as { readonly msg: string });
    // Ignore "is running again" events. They appear if a node was still starting when it was first
    // polled.
    const messages = events.map(({ msg }) => msg.replace(/\d+$/, 'N'));
    expect(messages.filter((msg) => !msg.endsWith(' is running again'))).toEqual([
      'n1 became leader, term N',
      'fault #1: w1 was killed',
      'n1 became leader, term N',
    ]);
    expect(output.pipe).toContain('leader elected');
    expect(output.pipe).not.toMatch(/^--/m);
  });

  it('passes the browser a private redirect file, so that the token is not on its command line', async () => {
    const [browser, argsFile] = [join(home, 'browser'), join(home, 'browser-args')];
    writeFileSync(browser, `#!/bin/sh\necho "$@" >'${argsFile}'\n`, { mode: 0o700 });
    const environment = { BROWSER: browser };
    const terminal = { screen: true };
    const { stdout } = await runInProcess(['open', 'ops'], { home, environment, terminal });
    const noBrowser = await runInProcess(['open', 'ops'], { home, terminal });
    const file = await vi.waitFor(() => {
      const content = readFileSync(argsFile, 'utf8');
      expect(content).toMatch(/\n$/);
      return content.trimEnd();
    }, 30_000);

    const manualHint = 'no browser was opened; open this URL manually\n';
    expect(noBrowser).toEqual({ code: 0, stdout, stderr: manualHint });
    expect(file).toBe(join(home, 'clusters', 'ops', 'page.html'));
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const links = [...readFileSync(file, 'utf8').matchAll(/(?:url=|href=")([^"]+)"/g)];
    expect(links.map(([, url]) => `${url}\n`)).toEqual([stdout, stdout]);
  });

  it('treats `etcd`, `etcd2` and `etcd2.service` as the same unit in `corral logs`', async () => {
    const results = ['etcd', 'etcd2', 'etcd2.service'].map((unit) =>
      corral('logs', 'n1', '-n', 'ops', '--unit', unit, '--grep', 'starting member'),
    );
    const [byAlias, byName, byFullName] = (await Promise.all(results)).map(({ stdout }) => stdout);

    expect(byAlias).toMatch(/starting member/);
    expect([byName, byFullName]).toEqual([byAlias, byAlias]);
  });
});

it('keeps the data and member IDs across `corral stop` and `corral start`', async () => {
  const members = async (): Promise<readonly unknown[]> => {
    const { nodes } = JSON.parse((await corral('status', 'ops', '-o', 'json')).stdout) as {
      readonly nodes: readonly { readonly memberId: string | null }[];
    };
    return nodes.map(({ memberId }) => memberId);
  };
  const before = await members();
  await corral('etcdctl', '-n', 'ops', 'set', '/hello', 'world');

  const stopped = await corral('stop', 'ops');
  const etcdctlResult = await corral('etcdctl', '-n', 'ops', 'ls');
  const stoppedStatus = await corral('status', 'ops');
  const started = await corral('start', 'ops');
  const readResult = await corral('etcdctl', '-n', 'ops', 'get', '/hello');

  expect(stopped.stdout).toBe('stopped ops; to restart it: corral start ops\n');
  expect(etcdctlResult.code).toBe(1);
  expect(etcdctlResult.stderr).toMatch(
    /"ops" is stopped, so no member is reachable\n +fix +corral start ops/,
  );
  expect(stoppedStatus.stdout).toMatch(/^STOPPED[^]*next: corral start ops/);
  expect(started.code, started.stderr).toBe(0);
  expect(await members()).toEqual([expect.any(String), null]);
  expect(await members()).toEqual(before);
  expect(readResult.stdout).toBe('world\n');
});

it('restarts powered-off nodes on `corral start`', async () => {
  for (const node of ['n1', 'w1']) await corral('exec', node, '-n', 'ops', '--', 'poweroff');
  await poll(
    async () => (/^STOPPED/.test((await corral('status', 'ops')).stdout) ? true : undefined),
    { clock: systemClock, what: 'all nodes to be off', timeoutMs: 30_000 },
  );

  const started = await corral('start', 'ops');

  expect(started.code, started.stderr).toBe(0);
  expect(started.stdout).toMatch(/^HEALTHY/);
});
