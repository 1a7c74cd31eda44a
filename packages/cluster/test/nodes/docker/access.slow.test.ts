// Tests access to a container node: commands, files, logs, ssh and its Docker daemon.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { poll, systemClock } from '@corral/kit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Ends, NodeAccess } from '../../../src/nodes/access/access.js';
import { execIn } from '../../../src/nodes/docker/inside/exec.js';
import { engineName, keyOf } from '../../../src/nodes/docker/engine/labels.js';
import { ensureSshKey } from '../../../src/nodes/docker/ssh-key.js';
import { openAccess } from '../../../src/nodes/choose.js';
import { runHere } from '../../../src/nodes/access/run-here.js';
import type { NodeHandle, NodeState } from '../../../src/model/runtime/runtime.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import { copyFiles } from '../../../src/nodes/access/copy.js';
import { filesBelow } from '../../../src/nodes/access/tar-here.js';
import { describeAccess } from '../access/access.contract.js';
import { keptEnds } from '../../support/ends.js';
import { startDockerRuntime } from '../../support/docker-runtime.js';
import type { StartedDockerRuntime } from '../../support/docker-runtime.js';
import { alone } from '../../support/plan.js';
import { containersHere } from './engine-here.js';

const here = await containersHere();
const home = mkdtempSync(join(tmpdir(), 'corral-access-'));
const own = ensureSshKey(join(home, 'own'));
const central = alone(`  # The port of a socket unit is published even if nothing listens on it.
  units:
    - name: opens.socket
      content: |
        [Socket]
        ListenStream=2375
ssh_authorized_keys:
  - ${own.publicKey.trim()}
`);
let world: StartedDockerRuntime;
let nodes: readonly NodeHandle[] = [];

const open = (name: string, nodeState: NodeState, container: string | null = null): NodeAccess => {
  const { plan, state } = world;
  const node = stoppedStatus(plan).nodes.find((one) => one.name === name);
  return openAccess({
    state,
    plan,
    node: { ...node!, state: nodeState, container },
    environment: process.env,
  });
};
const run = (...words: readonly string[]): ReturnType<typeof execIn> =>
  execIn(here!.engine, engineName(keyOf(world.state), 'n1'), words);

beforeAll(async () => {
  if (here === undefined) return;
  const spec = { name: `access-${process.pid}`, central: 1, workers: 1, ignoreUnknown: false };
  world = await startDockerRuntime(here.engine, { ...spec, cloudConfigs: { central } });
  nodes = world.plan.nodes.map((node) => world.runtime.create(node));
  await nodes[0]!.start();
  // A worker that finds no cluster never finishes starting, so kill it as soon as it runs.
  const worker = nodes[1]!;
  const starting = worker.start().catch(() => undefined);
  const isThere = async (): Promise<true | undefined> =>
    (await worker.inspect({ units: false })).state === 'running' ? true : undefined;
  await poll(isThere, { clock: systemClock, what: 'the worker to run', timeoutMs: 60_000 });
  await worker.kill();
  await starting;
});

afterAll(async () => {
  if (here !== undefined) await world[Symbol.asyncDispose]();
  rmSync(home, { recursive: true, force: true });
});

if (here !== undefined) {
  describeAccess('docker', () => ({
    access: open('n1', 'running'),
    // The worker was killed before it started serving.
    stopped: open('w1', 'killed'),
    say: async (unit, lines) => {
      const script = lines.map((line) => `echo '${line}'`).join('; ');
      const words = ['systemd-run', '-q', '--wait', `--unit=${unit}`, 'sh', '-c', script];
      const { code, stderr } = await run(...words);
      expect(code, stderr).toBe(0);
      await run('journalctl', '--sync');
    },
  }));
}

describe.runIf(here !== undefined)('running a command in a container', () => {
  /** Creates a fake terminal of 100 columns that captures its output. */
  const terminal = () => {
    const raw: boolean[] = [];
    const stdin = Object.assign(new PassThrough(), {
      isTTY: true,
      setRawMode: (on: boolean) => raw.push(on),
    });
    const kept = keptEnds(stdin);
    const stdout = Object.assign(kept.stdout, { isTTY: true, columns: 100, rows: 40 });
    const ends: Ends = { stdin, stdout, stderr: kept.stderr };
    return { ends, stdin, stdout, raw, kept };
  };

  it('allocates a terminal, enables raw mode and forwards size changes', async () => {
    const { ends, stdin, stdout, raw, kept } = terminal();
    const script =
      'tty; echo $TERM; while :; do stty size; read line || exit 3; ' +
      'test "$line" != end || exit 4; done';

    // The program starts before Docker can set its terminal size, so poll until it reports the size.
    const knows = (size: string): Promise<true> =>
      poll(
        async () => {
          stdin.write('\n');
          await systemClock.sleep(100);
          return kept.out().includes(`${size}\r\n`) ? true : undefined;
        },
        { clock: systemClock, what: `the size ${size}`, timeoutMs: 20_000 },
      );

    const running = open('n1', 'running').run(['sh', '-c', script], ends);
    await kept.said(/\d+ \d+\r\n/);
    await knows('40 100');
    const during = [...raw];
    Object.assign(stdout, { columns: 120, rows: 50 });
    stdout.emit('resize');
    await knows('50 120');
    stdin.write('end\n');

    expect(await running).toBe(4);
    expect(kept.out()).toMatch(/^\/dev\/pts\/\d+\r\n/);
    expect([during, raw]).toEqual([[true], [true, false]]);
    expect(stdout.listenerCount('resize')).toBe(0);
  });

  it('forwards Ctrl-C to the shell and returns the shell exit code', async () => {
    const { ends, stdin, kept } = terminal();

    const shell = open('n1', 'running').shell(ends);
    await kept.said(/n1:~# /);
    stdin.write("sh -c 'echo at $PWD; exec sleep 60'\n");
    await kept.said(/\r\n.*at \/root\r\n/s);
    stdin.write('\u0003');
    // Wait for the next prompt, because input typed before it is discarded.
    await kept.said(/\^C[^]*n1:~# /);
    stdin.write('echo $?; exit 6\n');

    expect(await shell).toBe(6);
    expect(kept.out()).toContain('130\r\n');
  });

  it('runs as root with the login environment', async () => {
    const ends = keptEnds();

    await open('n1', 'running').run(['sh', '-c', 'id -u; pwd; etcdctl cluster-health'], ends);

    expect(ends.out(), ends.err()).toMatch(/^0\n\/\nmember .*cluster is healthy\n$/s);
  });

  it('copies files into a tmpfs mount', async () => {
    const access = open('n1', 'running');
    const file = join(home, 'file');
    writeFileSync(file, 'text\n');

    await copyFiles(
      { side: filesBelow('/', ''), path: file },
      { side: access.files, path: '/run/file' },
    );

    expect((await run('cat', '/run/file')).stdout).toBe('text\n');
  });
});

describe.runIf(here !== undefined)('the journal of a container', () => {
  it('prefixes plain-text messages with their time and source', async () => {
    await run('systemd-run', '-q', '--wait', '--unit=plain.service', 'echo', 'hello there');
    await run('journalctl', '--sync');

    const lines = await open('n1', 'running').lastLines('plain.service', 50);

    expect(lines.filter((text) => !text.includes(' systemd[1]: '))).toEqual([
      expect.stringMatching(/^\d{4}-\d\d-\d\dT[\d:.]+Z echo\[\d+\]: hello there$/),
    ]);
  });

  it('can be read if the node stopped after its status was taken', async () => {
    const [late, known] = await Promise.all(
      (['running', 'killed'] as const).map((seen) => open('w1', seen).loggedUnits()),
    );

    expect(late).toEqual(known);
  });

  it.each([
    ['n1', 'running'],
    ['w1', 'killed'],
  ] as const)('throws if journalctl fails (%s, %s)', async (name, nodeState) => {
    await expect(open(name, nodeState).lastLines('etcd2.service', NaN)).rejects.toMatchObject({
      code: 'E_FAILED',
      message: expect.stringMatching(
        new RegExp(`^cannot read the journal of ${name}: journalctl exited with 1: .*NaN`),
      ) as unknown,
    });
  });

  it('stops journalctl in the node when the follower is closed', async () => {
    const source = open('n1', 'running').log({ unit: 'etcd2.service', follow: true });
    await source.more();
    const during = await poll(
      async () => {
        const { stdout } = await run('pgrep', '-c', 'journalctl');
        return stdout.trim() === '0' ? undefined : stdout.trim();
      },
      { clock: systemClock, what: 'journalctl to start', timeoutMs: 10_000 },
    );

    source.close();
    const after = await poll(
      async () => ((await run('pgrep', '-c', 'journalctl')).stdout.trim() === '0' ? 0 : undefined),
      { clock: systemClock, what: 'journalctl to exit', timeoutMs: 10_000 },
    );

    expect([during, after]).toEqual(['1', 0]);
  });
});

describe.runIf(here !== undefined)('ssh and Docker access from the host', () => {
  it('logs in as core with the cluster key and a per-node host key alias', async () => {
    const target = await open('n1', 'running', 'abc').ssh();
    const ends = keptEnds();
    const words = ['ssh', '-F', 'none', '-i', target.identityFile ?? '', '-o', 'BatchMode=yes'];
    words.push('-o', `UserKnownHostsFile=${target.knownHostsFile}`);
    words.push('-o', `HostKeyAlias=${target.alias}`, '-o', 'StrictHostKeyChecking=accept-new');
    words.push('-p', String(target.port), '-l', target.user, target.host, 'id -un; exit 9');

    const code = await runHere(words, ends, { cwd: '/', env: process.env, where: 'here' });

    expect([code, ends.out()], ends.err()).toEqual([9, 'core\n']);
    expect(target).toMatchObject({
      host: '127.0.0.1',
      alias: `${world.plan.name}.n1.abc`,
      knownHostsFile: join(world.state.folder, 'ssh', 'known_hosts'),
    });
  });

  it('accepts an ssh key from the cloud-config and rejects an unknown key', async () => {
    const { host, port, user } = await open('n1', 'running').ssh();
    const stranger = ensureSshKey(join(home, 'stranger'));
    const settings = ['BatchMode=yes', 'IdentitiesOnly=yes', 'StrictHostKeyChecking=no'];
    const options = [...settings, 'UserKnownHostsFile=/dev/null'].flatMap((one) => ['-o', one]);
    const login = (folder: string): Promise<number> => {
      const key = join(home, folder, 'ssh', 'id_ed25519');
      const words = ['ssh', '-F', 'none', '-i', key, ...options];
      const place = ['-p', String(port), '-l', user, host, 'exit 9'];
      return runHere([...words, ...place], keptEnds(), { cwd: '/', env: {}, where: 'here' });
    };

    expect(stranger.publicKey).not.toBe(own.publicKey);
    expect([await login('own'), await login('stranger')]).toEqual([9, 255]);
  });

  it('rejects ssh and Docker access to a paused or killed node', async () => {
    await expect(open('n1', 'paused').ssh()).rejects.toMatchObject({ code: 'E_FAILED' });
    await expect(open('n1', 'killed').dockerHost()).rejects.toMatchObject({ code: 'E_FAILED' });
  });

  it('returns the published port of 2375 as DOCKER_HOST', async () => {
    const port = world.plan.nodes[0]!.published?.['2375'];

    expect(await open('n1', 'running').dockerHost()).toBe(`tcp://127.0.0.1:${port}`);
  });

  it('explains how to publish port 2375 if it is not published', async () => {
    await expect(open('w1', 'running').dockerHost()).rejects.toMatchObject({
      code: 'E_NODE_LACKS',
      message: 'port 2375 of w1 is not published: the node has no Docker daemon listening on it',
      remedies: [
        "add a socket unit that listens on 2375 to the node's cloud-config",
        `corral shell w1 -n ${world.plan.name}`,
      ],
    });
  });
});

// This test must run last, because it kills the node.
it.runIf(here !== undefined)(
  'reads the log of a killed node and resumes following after a restart',
  async () => {
    const source = open('n1', 'running').log({ unit: 'etcd2.service', follow: true });
    const first = await source.more();
    await nodes[0]!.kill();

    const dead = open('n1', 'killed');
    const whole = dead.log({ unit: 'etcd2.service', follow: false });
    const read = await whole.more();
    const last = await dead.lastLines('etcd2.service', 1);
    await nodes[0]!.start();
    const next = await poll(
      async () => {
        const lines = await source.more();
        return lines.length > 0 ? lines : undefined;
      },
      { clock: systemClock, what: 'log lines after the restart', timeoutMs: 20_000 },
    );
    source.close();

    expect(first.length).toBeGreaterThan(3);
    expect(read.slice(0, first.length)).toEqual(first);
    expect(last).toEqual([read.at(-1)!.text]);
    expect(first.map(({ text }) => text)).not.toContain(next[0]!.text);
  },
);
