// Kills commands and daemons midway, and checks that no process, port or file remains, or that
// `corral gc` removes it.
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { describeGarbage } from '../../src/commands/down.js';
import { runAsSubprocess, runInProcess, launcher, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

// Most tests boot and remove a cluster of several processes, possibly on a loaded machine.
vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

const smallCluster = ['--central', '1', '--workers', '1'];
/** Runs `corral` in this process, which is faster. Use it for commands that the test does not kill. */
const createCorral =
  (home: string) =>
  (...args: readonly string[]): Promise<RunResult> =>
    runInProcess(args, { home });

/** Identifies nodes by their `CORRAL_NODE` variable, and daemons by their command line. */
function findClusterPids(home: string): number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
    .filter((pid) => {
      try {
        const cmdline = readFileSync(`/proc/${pid}/cmdline`, 'latin1');
        const environment = readFileSync(`/proc/${pid}/environ`, 'latin1');
        const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
        const isZombie = stat.slice(stat.lastIndexOf(')') + 2).startsWith('Z');
        const belongsToHome =
          cmdline.includes(`${home}/`) || environment.includes(`CORRAL_NODE=${home}/`);
        return belongsToHome && !isZombie;
      } catch {
        return false;
      }
    })
    .map(Number);
}

const waitForAllExited = (home: string): Promise<true> =>
  poll(() => Promise.resolve(findClusterPids(home).length === 0 ? true : undefined), {
    clock: systemClock,
    what: `the processes of ${home} to exit`,
    timeoutMs: 10_000,
  });

function findDaemonPid(home: string): number {
  for (const pid of findClusterPids(home)) {
    if (readFileSync(`/proc/${pid}/cmdline`, 'latin1').includes('daemon/start.cjs')) return pid;
  }
  throw new Error('no daemon is running');
}

/**
 * A cloud-config whose unit starts two `sleep` processes, one of them in its own session. Their
 * arguments contain this test's PID, so that they can be counted.
 */
const configWithSleepers = `#cloud-config
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/0123456789abcdef0123456789abcdef
    listen-client-urls: http://$private_ipv4:2379
    listen-peer-urls: http://$private_ipv4:2380
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
  units:
    - name: a.service
      command: start
      content: |
        [Service]
        ExecStart=/bin/sh -c 'env -i setsid sleep 4321.${process.pid} & exec sleep 1234.${process.pid}'
`;

function countSleepers(): number {
  return readdirSync('/proc').filter((pid) => {
    try {
      const args = readFileSync(`/proc/${pid}/cmdline`, 'latin1').split('\0');
      return args[0] === 'sleep' && args[1]?.endsWith(`.${process.pid}`) === true;
    } catch {
      return false;
    }
  }).length;
}

const waitForSleepers = (count: number): Promise<true> =>
  poll(() => (countSleepers() === count ? true : undefined), {
    clock: systemClock,
    what: `${count} unit processes`,
    timeoutMs: 20_000,
  });

function isRefused(url: string): Promise<boolean> {
  const { hostname, port } = new URL(url);
  return new Promise((resolve) => {
    const socket = connect({ host: hostname, port: Number(port) });
    socket.on('connect', () => {
      socket.destroy();
      resolve(false);
    });
    socket.on('error', () => resolve(true));
  });
}

async function fetchClientUrls(home: string): Promise<string[]> {
  const { stdout } = await createCorral(home)('status', '-o', 'json');
  const { nodes } = JSON.parse(stdout) as { readonly nodes: readonly { clientUrls: string[] }[] };
  return nodes.flatMap((node) => node.clientUrls);
}

function createHomeWithCleanup(): string {
  const home = createTempHome(onTestFinished);
  onTestFinished(async () => {
    await createCorral(home)('down', '--all');
  });
  return home;
}

describe('killing `corral up` during the boot', () => {
  it.each(['preflight', 'discovery', 'central nodes'])(
    'leaves no partial cluster if SIGKILL arrives after the "%s" step',
    async (step) => {
      const home = createHomeWithCleanup();
      let killed = false;
      await runAsSubprocess(['up', ...smallCluster], {
        home,
        onOutput: (text, kill) => {
          if (killed || !text.includes(`ok ${step}`)) return;
          killed = true;
          kill('SIGKILL');
        },
      });

      expect(killed).toBe(true);
      const clusterDir = join(home, 'clusters', 'default');
      const outcome = await poll(
        () => {
          if (existsSync(join(clusterDir, 'proven'))) return Promise.resolve('booted');
          return Promise.resolve(findClusterPids(home).length === 0 ? 'nothing' : undefined);
        },
        { clock: systemClock, what: 'the boot to finish or be undone', timeoutMs: 20_000 },
      );
      if (outcome === 'booted') {
        // The signal arrived after the daemon had verified the cluster, so the cluster stays up.
        const { code } = await createCorral(home)('wait', 'ready');
        expect(code).toBe(0);
        return;
      }
      await createCorral(home)('gc');
      expect(existsSync(join(home, 'clusters', 'default'))).toBe(false);
    },
  );

  it('removes the partly booted cluster on SIGTERM and prints a notice', async () => {
    const home = createHomeWithCleanup();
    let isSignaled = false;
    const { code, stderr } = await runAsSubprocess(['up', ...smallCluster], {
      home,
      onOutput: (text, kill) => {
        if (isSignaled || !text.includes('ok discovery')) return;
        isSignaled = true;
        kill('SIGTERM');
      },
    });

    await waitForAllExited(home);
    expect(code, 'the process is terminated by the signal').toBe(null);
    expect(stderr).toContain('interrupted. "default" is removed, with its ');
    expect(existsSync(join(home, 'clusters', 'default'))).toBe(false);
  });
});

describe('a running cluster', () => {
  const cleanups: (() => void)[] = [];
  const home = createTempHome((cleanup) => cleanups.push(cleanup));
  const corral = createCorral(home);
  const file = join(home, 'units.yaml');
  const upArgs = ['up', ...smallCluster, '--cloud-config', `central=${file}`];
  /** The previous test may have stopped or removed the cluster. */
  const ensureUp = async (): Promise<void> => {
    const { code, stderr } = await corral(...upArgs);
    expect(code, stderr).toBe(0);
  };

  beforeAll(() => writeFileSync(file, configWithSleepers));

  afterAll(async () => {
    await corral('down', '--all');
    for (const cleanup of cleanups) cleanup();
  });

  it('can be created by two concurrent `corral up` commands', async () => {
    const ups = await Promise.all([
      runAsSubprocess(upArgs, { home }),
      runAsSubprocess(upArgs, { home }),
    ]);

    for (const { code, stderr } of ups) expect(code, stderr).toBe(0);
    expect((await corral('status')).stdout).toMatch(/^HEALTHY/);
  });

  it.each([
    ['SIGINT', 130],
    ['SIGTERM', null],
    ['SIGHUP', null],
  ] as const)(
    'can be watched with `corral status -w` until %s arrives',
    async (signal, exitCode) => {
      await ensureUp();

      const { code } = await runAsSubprocess(['status', '-w'], {
        home,
        onOutput: (text, kill) => {
          if (text.includes('HEALTHY')) kill(signal);
        },
      });

      expect(code).toBe(exitCode);
    },
  );

  it.each([
    ['that the parent shell ignores', ['sh', '-c', 'trap "" HUP; exec "$0" "$@"', launcher], {}],
    ['under nohup, even if npx reset the signal', [launcher], { _: '/usr/bin/nohup' }],
  ])(
    'can still be watched with `corral status -w` after a SIGHUP %s',
    async (_label, command, environment) => {
      await ensureUp();

      const { code, stderr } = await runAsSubprocess(['status', '-w'], {
        home,
        command,
        environment,
        onOutput: (text, kill) => {
          if (!text.includes('HEALTHY')) return;
          kill('SIGHUP');
          kill('SIGINT');
        },
      });

      expect(code, stderr).toBe(130);
      expect(stderr, 'SIGINT counts as the first interruption').not.toContain(
        'exited without waiting',
      );
    },
  );

  it('keeps running while `corral gc` kills the processes of a deleted cluster', async () => {
    await ensureUp();
    const orphan = spawn('/bin/sh', ['-c', 'exec sleep 600'], {
      env: { CORRAL_NODE: `${home}/clusters/vanished#n1` },
      stdio: 'ignore',
    });
    onTestFinished(() => void orphan.kill('SIGKILL'));
    const exitSignal = new Promise((resolve) =>
      orphan.once('exit', (_code, signal) => resolve(signal)),
    );

    // A process shows no environment in the middle of an exec.
    const readProc = (name: string) => readFileSync(`/proc/${orphan.pid}/${name}`, 'utf8');
    await expect
      .poll(() => readProc('cmdline') + readProc('environ'), { timeout: 10_000 })
      .toMatch(/^sleep.*CORRAL_NODE/s);

    // Hide Docker, in which other tests leave image layers for `corral gc`.
    const options = { home, environment: { DOCKER_HOST: 'unix:///nowhere/docker.sock' } };
    const dryRun = await runInProcess(['gc', '--dry-run'], options);
    const collected = await runInProcess(['gc'], options);

    expect(dryRun.stdout).toBe('would kill 1 process; no partly created clusters\n');
    expect(collected.stdout).toBe('killed 1 process; no partly created clusters\n');
    expect(await exitSignal).toBe('SIGKILL');
    expect((await corral('status')).stdout).toMatch(/^HEALTHY/);
  });

  it('is shown as UNKNOWN by `corral status -w` while its daemon is suspended', async () => {
    await ensureUp();
    const daemonPid = findDaemonPid(home);
    onTestFinished(() => void process.kill(daemonPid, 'SIGCONT'));
    let hasResumed = false;

    const { stdout } = await runAsSubprocess(['status', '-w'], {
      home,
      onOutput: (text, kill) => {
        if (text.includes('UNKNOWN')) hasResumed = process.kill(daemonPid, 'SIGCONT');
        else if (text.includes('HEALTHY') && hasResumed) kill('SIGINT');
        else if (text.includes('HEALTHY')) process.kill(daemonPid, 'SIGSTOP');
      },
    });

    expect(stdout).toMatch(/^HEALTHY.*^UNKNOWN.*^HEALTHY/ms);
  });

  it('lets commands end, and can be removed, while its daemon is suspended', async () => {
    await ensureUp();
    const daemonPid = findDaemonPid(home);
    process.kill(daemonPid, 'SIGSTOP');
    const notice = `waiting for the cluster daemon of "default" (process ${daemonPid}), which does not respond;`;
    const interrupt = (signal: NodeJS.Signals, ...args: readonly string[]): Promise<RunResult> =>
      runAsSubprocess(args, {
        home,
        onOutput: (text, kill) => {
          if (text.includes(notice)) kill(signal);
        },
      });

    const results = await Promise.all([
      interrupt('SIGTERM', 'status', '-o', 'json'),
      interrupt('SIGINT', 'start'),
      runAsSubprocess(['wait', '--timeout', '1s'], { home }),
    ]);
    await interrupt('SIGINT', 'down');
    expect(findDaemonPid(home), 'an interrupted `down` spares the daemon').toBe(daemonPid);
    const removal = await corral('down');

    expect(results).toMatchObject([null, 130, 6].map((code) => ({ code, stdout: '' })));
    expect(removal.code, removal.stderr).toBe(0);
    expect(existsSync(join(home, 'clusters', 'default'))).toBe(false);
    await waitForAllExited(home);
    await waitForSleepers(0);
  });

  it('stops all its processes when the daemon is killed, and restarts with its data', async () => {
    await ensureUp();
    await corral('etcdctl', 'set', '/kept', 'yes');
    await waitForSleepers(2);

    process.kill(findDaemonPid(home), 'SIGKILL');
    await waitForSleepers(0);
    await waitForAllExited(home);
    const status = await corral('status');
    const starts = await Promise.all([corral('start'), corral('start')]);
    const readResult = await corral('etcdctl', 'get', '/kept');

    expect(status.stdout).toMatch(/^STOPPED/);
    for (const { code, stderr } of starts) expect(code, stderr).toBe(0);
    expect(readResult.stdout).toBe('yes\n');
  });

  it('shuts down when its directory is removed, which frees its name', async () => {
    await ensureUp();

    // Use an atomic rename, because running processes could create new files during a recursive delete.
    renameSync(join(home, 'clusters'), join(home, 'removed'));
    await waitForAllExited(home);
    const recreated = await corral(...upArgs);

    expect(recreated.code, recreated.stderr).toBe(0);
    expect(recreated.stdout).toMatch(/^Ready/);
  });

  it('leaves no process, port or directory behind when `corral down` follows a daemon crash', async () => {
    await ensureUp();
    const urls = await fetchClientUrls(home);

    process.kill(findDaemonPid(home), 'SIGKILL');
    const down = await corral('down');

    expect(down.code, down.stderr).toBe(0);
    await waitForAllExited(home);
    expect(await Promise.all(urls.map(isRefused))).toEqual(urls.map(() => true));
    expect(readdirSync(join(home, 'clusters'))).toEqual([]);
  });
});

it('lists the clusters that `corral gc` skips because they are already shutting down', () => {
  const garbage = {
    processes: 0,
    onEngine: 2,
    clusters: [],
    undoing: ['dying', 'other'],
    folders: [],
  };

  expect(describeGarbage(garbage, false)).toBe(
    'killed 0 processes; removed 2 Docker resources; no partly created clusters\n' +
      'skipped, because their cluster daemons are already shutting them down: dying other\n',
  );
});
