// Tests `corral dev` (its output, errors, `--watch` and `--reset`) and `corral upgrade` on a small
// cluster. They build from a copy of the sources, in which the tests change the version string.
// Where possible the tests deploy etcdctl, which needs no restart, unlike the store.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runAsSubprocess, runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';
import { copySources, repository } from './source-tree.js';

// A type check takes about ten seconds, and longer on a shared machine.
vi.setConfig({ testTimeout: 300_000, hookTimeout: 120_000 });

const home = createTempHome(afterAll);
const tree = join(createTempHome(afterAll), 'tree');
const corral = (...args: readonly string[]): Promise<RunResult> => runInProcess(args, { home });
const urlsByNode = new Map<string, string>();

const versionFiles = {
  'kv-raft': 'packages/kv-raft/src/config/version.ts',
  etcdctl: 'packages/etcd/etcd-client/src/etcdctl/help.ts',
};

/** The version strings in the unmodified `versionFiles`. */
const originalVersions = { 'kv-raft': '3.6.14', etcdctl: '2.3.8' };

function setVersion(program: keyof typeof versionFiles, version: string, extraCode = ''): void {
  const file = versionFiles[program];
  const original = readFileSync(join(repository, file), 'utf8');
  writeFileSync(
    join(tree, file),
    `${original.replace(originalVersions[program], version)}${extraCode}`,
  );
}

type Report = {
  readonly code: string;
  readonly nodes: readonly { readonly node: string; readonly was: string; readonly ms: number }[];
  readonly types: { readonly problems: readonly { readonly file: string }[] } | null;
  readonly timings: Readonly<Record<string, number>>;
};

async function fetchVersion(node: string): Promise<string> {
  const response = await fetch(`${urlsByNode.get(node)}/version`);
  return (await response.text()).replace(/.*"etcdserver":"([^"]*)".*/s, '$1');
}

beforeAll(async () => {
  copySources(tree);
  const args = ['up', 'hack', '--central', '1', '--workers', '1', '-o', 'json'];
  const { code, stdout, stderr } = await corral(...args);
  expect(code, stderr).toBe(0);
  const { nodes } = JSON.parse(stdout) as {
    readonly nodes: readonly { readonly name: string; readonly clientUrls: readonly string[] }[];
  };
  for (const { name, clientUrls } of nodes) urlsByNode.set(name, clientUrls[0] ?? '');
});

afterAll(async () => {
  await corral('down', '--all');
});

describe('corral dev', () => {
  it('deploys to all nodes that run the component, and skips up-to-date nodes', async () => {
    setVersion('kv-raft', '3.5.50');

    const { code, stdout, stderr } = await corral('dev', 'kv-raft', '--from', tree);
    const repeated = await corral('dev', 'etcd2', 'n1', '--from', tree);

    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(/^kv-raft [0-9a-f]{12} is live on w1 n1 · [\d.]+ s, build [\d.]+ s\n$/);
    expect(stderr).toMatch(/ ok build +[0-9a-f]{12} · \d+ modules, \d+ KiB/);
    expect(stderr).toMatch(/ ok w1 +installed code → [0-9a-f]{12} · serving/);
    expect(stderr).toMatch(/ ok n1 +installed code → [0-9a-f]{12} · leader, term \d+, applied \d+/);
    expect(stderr).toContain('only 1 central node: writes block while it restarts');
    expect(stderr, 'no type check was requested').not.toContain('types');
    expect(await fetchVersion('n1')).toBe('3.5.50');
    expect(repeated.stdout).toMatch(/^no change: kv-raft [0-9a-f]{12} is already on n1\n$/);
  });

  it('refuses to deploy its own clone from inside another one', async () => {
    const { code, stderr } = await runInProcess(['dev', 'kv-raft'], { home, cwd: tree });

    expect(code).toBe(2);
    expect(stderr).toContain(`--from ${tree}`);
  });

  it('prints the code hash, nodes and timings with -o json', async () => {
    setVersion('etcdctl', '2.3.52');

    const { code, stdout, stderr } = await corral(
      'dev',
      'etcdctl',
      'worker',
      '--from',
      tree,
      '-o',
      'json',
    );

    const report = JSON.parse(stdout) as Report;
    expect(code, stderr).toBe(0);
    expect(report).toMatchObject({
      schema: 1,
      cluster: 'hack',
      component: 'etcd-client',
      program: 'etcdctl',
      nodes: [{ node: 'w1', now: report.code }],
      skipped: [],
      types: null,
    });
    expect(Object.keys(report.timings)).toEqual(['build', 'roll', 'total']);
    expect((await corral('status', '-o', 'wide')).stdout).toContain(`etcdctl ${report.code} `);
  });

  it('reports type errors with --check, but still deploys', async () => {
    setVersion('etcdctl', '2.3.53', `export const wrong: number = 'text';\n`);

    const { code, stdout, stderr } = await corral(
      'dev',
      'etcdctl',
      'worker',
      '--check',
      '--from',
      tree,
      '-o',
      'json',
    );

    const report = JSON.parse(stdout) as Report;
    expect(code, stderr).toBe(0);
    expect(report).toMatchObject({
      nodes: [{ node: 'w1', now: report.code }],
      types: { state: 'checked', problems: [{ file: versionFiles.etcdctl }] },
    });
    expect(stderr).toMatch(/ ok types +1 error; the code was deployed anyway/);
    expect(stderr).toMatch(
      /warning  packages\/etcd\/etcd-client\/src\/etcdctl\/help\.ts:\d+:14: TS2322: /,
    );
  });

  it('keeps the deployed code if the type check is interrupted', async () => {
    setVersion('etcdctl', '2.3.54');
    const interrupt = new AbortController();

    const { code, stdout, stderr } = await runInProcess(
      ['dev', 'etcdctl', 'w1', '--check', '--from', tree],
      {
        home,
        signal: interrupt.signal,
        onStdout: (text) => {
          if (text.includes('is installed on w1')) interrupt.abort();
        },
      },
    );

    expect([code, stdout], stderr).toEqual([130, expect.stringContaining('is installed on w1')]);
    expect(stderr).toMatch(/ interrupted types +\d+\.\d s\n/);
  });

  it('reports a build error with its location and changes no node', async () => {
    const readDevHashes = async (): Promise<unknown> =>
      (await corral('status', '-o', 'json')).stdout.match(/"dev":\{.*?\}/g);
    const before = await readDevHashes();
    setVersion('etcdctl', '2.3.55', 'const = 1;\n');

    const { code, stdout, stderr } = await corral('dev', 'etcdctl', '--from', tree);

    expect(code).toBe(1);
    expect(stdout).toBe('');
    expect(stderr).toMatch(
      /E_DEV_BUILD \(1\) {2}etcd-client failed to build: packages\/etcd\/etcd-client\/src\/etcdctl\/help\.ts:\d+:7: /,
    );
    expect(stderr).toContain('corral help E_DEV_BUILD');
    expect(before).toHaveLength(2);
    expect(await readDevHashes()).toEqual(before);
  });

  it('rolls back code that crashes, and shows the exit status and the source line', async () => {
    const before = await fetchVersion('n1');
    setVersion('kv-raft', '3.5.56', `throw new Error('my bug');\n`);

    const { code, stderr } = await corral('dev', 'kv-raft', 'n1', '--from', tree);

    expect(code).toBe(1);
    expect(stderr).toMatch(
      /E_DEV_WORSE \(1\) {2}kv-raft [0-9a-f]{12} failed the health check on n1: etcd2\.service/,
    );
    expect(stderr).toMatch(/exited with 1.*n1 was rolled back to [0-9a-f]{12}/);
    expect(stderr).toMatch(/\| Error: my bug\n +\| +at .*kv-raft\/src\/config\/version\.ts:\d+:7/);
    expect(await fetchVersion('n1')).toBe(before);
  });

  it('stops the rollout after the current node when --timeout expires', async () => {
    const before = await fetchVersion('n1');
    // Delays the start without using the CPU.
    const slowStartup = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2500);\n';
    setVersion('kv-raft', '3.5.57', slowStartup);

    const { code, stdout, stderr } = await corral(
      'dev',
      'kv-raft',
      '--from',
      tree,
      '--timeout',
      '1500ms',
    );

    expect([code, stdout], stderr).toEqual([6, '']);
    // The message names a slow node only if the timeout expires while that node's store is starting.
    expect(stderr).toMatch(/E_TIMEOUT \(6\) {2}corral dev timed out after 1500ms[;.] /);
    expect(stderr).toMatch(/The node in progress was either updated or rolled back; the remaining/);
    // Poll, because a proxy that has just started does not know any members yet.
    await expect.poll(() => fetchVersion('w1'), { timeout: 20_000 }).toMatch(/^3\.5\./);
    expect(await fetchVersion('n1')).toBe(before);
  });

  it('restores the installed code with --reset, restarting each member only once', async () => {
    setVersion('kv-raft', '3.5.50');
    await corral('dev', 'kv-raft', '--from', tree);
    const deployed = await corral('dev', 'cloudinit', 'n1', '--from', tree);
    await corral('dev', '--reset', 'etcdctl');
    const statusBefore = await corral('status', '-o', 'wide');
    const countStarts = async (): Promise<number> => {
      const { stdout } = await corral('logs', 'n1');
      return stdout.match(/ETCD_DATA_DIR=/g)?.length ?? 0;
    };
    const before = await countStarts();

    const resetWorker = await corral('dev', '--reset', 'w1', '-o', 'json');
    const statusBetween = await corral('status', '-o', 'wide');
    const resetRest = await corral('dev', '--reset');
    const resetAgain = await corral('dev', '--reset');

    expect(deployed.code, deployed.stderr).toBe(0);
    expect(statusBefore.stdout.match(/ etcd2 [0-9a-f]{12} /g)).toHaveLength(2);
    expect(JSON.parse(resetWorker.stdout)).toMatchObject({
      cluster: 'hack',
      reset: [{ component: 'kv-raft', nodes: [{ node: 'w1', now: null }] }],
    });
    expect(statusBetween.stdout).toMatch(/^n1 .* etcd2 [0-9a-f]{12}\b/m);
    expect(statusBetween.stdout).toMatch(/^w1 .* - +-$/m);
    expect(resetRest.stdout).toMatch(
      /^restored the installed kv-raft on n1 · [\d.]+ s\nrestored the installed cloudinit on n1 · [\d.]+ s\n$/,
    );
    expect((await countStarts()) - before).toBe(1);
    expect(resetAgain.stdout).toBe('nothing to reset: all nodes run the installed code\n');
    expect(await fetchVersion('n1')).toBe('3.6.14');
  });

  it('deploys etcdctl to the nodes without restarting any process', async () => {
    const before = (await corral('status', '-o', 'json')).stdout;
    const which = (): Promise<RunResult> => corral('exec', 'n1', '--', 'which', 'etcdctl');
    setVersion('etcdctl', '2.3.58');

    const { stdout } = await corral('dev', 'etcdctl', '--from', tree);
    const devPath = await which();
    await corral('dev', '--reset', 'etcdctl');
    const installedPath = await which();

    const extractPids = (text: string): unknown => text.match(/"pid":\d+/g);
    expect(devPath.stdout).toContain('/n1/dev/bin/etcdctl');
    expect(installedPath.code, installedPath.stderr).toBe(0);
    expect(installedPath.stdout).not.toContain('/n1/dev/');
    expect(stdout).toMatch(/^etcd-client [0-9a-f]{12} is installed on w1 n1 · /);
    expect(extractPids((await corral('status', '-o', 'json')).stdout)).toEqual(extractPids(before));
  });

  it.each([
    [
      ['dev'],
      2,
      /E_USAGE \(2\) {2}specify a component: kv-raft, flanneld, discovery-service, cloudinit/,
    ],
    [
      ['dev', 'clock'],
      2,
      /unknown component "clock"\. Components: kv-raft \(etcd2, proxy, raft, store\)/,
    ],
    [
      ['dev', 'kv-raft', '--from', '/proc'],
      5,
      /E_DEV_TREE \(5\) {2}\/proc is not inside a Corral working tree/,
    ],
    [['dev', 'kv-raft', 'n9'], 3, /E_UNKNOWN_NODE \(3\)/],
    [
      ['dev', 'discovery', 'n1'],
      2,
      /discovery-service does not run on a node; omit the node names/,
    ],
    [['dev', 'etcdctl', '--inspect'], 2, /only long-running programs can be/],
    [['dev', '--reset', '--inspect'], 2, /--reset and --inspect cannot be used together/],
    [['dev', 'etcdctl', '--inspect-brk'], 2, /only long-running programs can be/],
    [['dev', '--reset', '--inspect-brk'], 2, /--reset and --inspect-brk cannot be used together/],
    [['dev', '--reset', '--watch'], 2, /--reset and --watch cannot be used together/],
  ] as const)('rejects %j', async (args, exitCode, message) => {
    const { code, stdout, stderr } = await corral(...args);

    expect([code, stdout]).toEqual([exitCode, '']);
    expect(stderr).toMatch(message);
  });
});

describe('corral dev --inspect', () => {
  it('prints the address, and warns that a leader of several members loses its leadership', async () => {
    setVersion('kv-raft', '3.5.59');
    await corral('up', 'three', '--workers', '0');
    onTestFinished(async () => {
      await corral('down', 'three');
    });

    const args = ['dev', 'kv-raft', 'follower', '--inspect', '--from', tree, '-n', 'three'];
    const { code, stdout, stderr } = await corral(...args);

    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(/^the inspector of n\d listens on 127\.0\.0\.1:\d+$/m);
    expect(stderr).toMatch(/warning {2}a leader .* loses its leadership.* --central 1\n/);
  });
});

describe('corral dev --watch', () => {
  it('redeploys on each change, survives a build error and exits on Ctrl-C', async () => {
    // A type check takes longer than this whole test, so a deployment must not wait for the
    // previous type check.
    const args = ['dev', 'etcdctl', 'n1', '--watch', '--from', tree];
    const buildErrors: string[] = [];
    let deployCount = 0;
    setVersion('etcdctl', '2.3.60');

    const { code, stdout, stderr } = await runAsSubprocess([...args, '-n', 'hack'], {
      home,
      onOutput: (text, kill) => {
        const isDeployed = /is installed on n1/.test(text);
        if (isDeployed) deployCount += 1;
        if (isDeployed && deployCount === 1) setVersion('etcdctl', '2.3.61', 'const = 1;\n');
        if (/E_DEV_BUILD \(1\)/.test(text)) {
          buildErrors.push(text);
          setVersion('etcdctl', '2.3.62');
        }
        if (isDeployed && deployCount === 2) kill('SIGINT');
      },
    });

    expect(code, stderr).toBe(130);
    expect(stderr).toContain(`watching ${tree}; press Ctrl-C to stop`);
    expect(stdout.match(/is installed on n1/g)).toHaveLength(2);
    expect(buildErrors).toHaveLength(1);
    const { stdout: version } = await corral('exec', 'n1', '--', 'etcdctl', '--version');
    expect(version).toBe('etcdctl version 2.3.62\n');
  });
});

describe('corral upgrade', () => {
  it('does not force a pull of the base image, and forbids one with --no-pull', async () => {
    const upgradePlan = vi.spyOn(Cluster.prototype, 'upgradePlan');
    onTestFinished(() => upgradePlan.mockRestore());

    await corral('upgrade', '--plan');
    await corral('upgrade', '--plan', '--no-pull');

    expect(upgradePlan.mock.calls.map(([options]) => options?.pull)).toEqual([undefined, false]);
  });

  it('upgrades all nodes from a working tree, and back to the installed programs', async () => {
    setVersion('kv-raft', '3.5.61');
    const args = ['upgrade', '--from', tree, '-o', 'json'];

    const planned = await corral(...args, '--plan');
    const before = await fetchVersion('n1');
    const { code, stdout, stderr } = await corral(...args);
    const upgraded = await fetchVersion('n1');
    const restored = await corral('upgrade');

    expect(code, stderr).toBe(0);
    const plan = JSON.parse(planned.stdout) as Record<string, unknown>;
    const { version } = plan;
    expect(version).toMatch(/^[0-9a-f]{12}$/);
    expect(plan).toMatchObject({
      schema: 1,
      cluster: 'hack',
      nodes: [
        { node: 'w1', now: version, state: 'waiting' },
        { node: 'n1', now: version, state: 'waiting' },
      ],
      writes: 'only 1 central node: writes block while it restarts',
    });
    expect(JSON.parse(stdout)).toMatchObject({
      cluster: 'hack',
      version,
      nodes: [
        { node: 'w1', now: version },
        { node: 'n1', now: version },
      ],
    });
    expect([before, upgraded, await fetchVersion('n1')]).toEqual(['3.6.14', '3.5.61', '3.6.14']);
    expect(restored.stdout).toMatch(/^the installed system runs on w1 n1 · [\d.]+ s\n$/);
  });

  it('rejects an image for process nodes', async () => {
    const { code, stderr } = await corral('upgrade', '--to', 'corral/node');

    expect(code).toBe(2);
    expect(stderr).toContain('"hack" has process nodes, which do not use an image');
  });
});

describe('corral up --dev', () => {
  it('replaces a cluster with one that runs the working tree, and reconfigures it with --set', async () => {
    const up = (...args: readonly string[]) =>
      corral('up', 'fresh', '--central', '1', '--workers', '0', ...args);
    const readNode = () => Cluster.attach(home, 'fresh').resolve('n1');
    onTestFinished(() => Cluster.attach(home, 'fresh').down());
    await up();

    const rejected = await up('--dev');
    const typo = await up('--recreate', '--set', 'max-txn-op=5');
    const recreated = await up('--dev', '--recreate', '--yes');
    const before = await readNode();
    const reconfigured = await up('--set', 'max-txn-ops=5');
    const repeated = await up('--set', 'max-txn-ops=5');

    expect(rejected.stderr).toMatch(/--dev needs a first boot[^]*corral up fresh --recreate --dev/);
    expect(typo.stderr).toContain('corral up fresh --recreate --set max-txn-ops=5');
    expect(recreated.stderr).not.toContain('is older than');
    expect(Object.keys(before.dev)).toEqual(expect.arrayContaining(['etcd2', 'coreos-cloudinit']));
    expect([reconfigured.stdout, repeated.stdout]).toEqual([
      expect.stringMatching(/^Reconfigured in /),
      expect.stringMatching(/^Unchanged, /),
    ]);
    expect((await readNode()).pid).not.toBe(before.pid);
  });
});
