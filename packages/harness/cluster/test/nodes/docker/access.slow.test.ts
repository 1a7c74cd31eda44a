// Tests access to a container node: commands, files, logs, ssh and its Docker daemon.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { poll, systemClock } from '@corral/kit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Stdio, NodeAccess } from '../../../src/nodes/access/access.js';
import { execInContainer } from '../../../src/nodes/docker/exec/exec.js';
import { resourceName, toClusterKey } from '../../../src/nodes/docker/engine/labels.js';
import { ensureSshKey } from '../../../src/nodes/docker/ssh-key.js';
import { openAccess } from '../../../src/nodes/choose-runtime.js';
import { runWithStdio } from '../../../src/nodes/access/run-on-host.js';
import type { NodeHandle, NodeState } from '../../../src/model/runtime/runtime.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import { copyFiles } from '../../../src/nodes/access/copy.js';
import { createFileAccess } from '../../../src/nodes/access/host-files.js';
import { describeAccess } from '../access/access.contract.js';
import { captureStdio } from '../../support/stdio.js';
import { startDockerRuntime } from '../../support/docker-runtime.js';
import type { StartedDockerRuntime } from '../../support/docker-runtime.js';
import { singleMemberConfig } from '../../support/plan.js';
import { detectContainerSupport } from './detect-containers.js';
import { useNodeImage } from '../../../src/testing/containers.js';

const containers = await detectContainerSupport();
const home = mkdtempSync(join(tmpdir(), 'corral-access-'));
const authorizedKey = ensureSshKey(join(home, 'authorized'));
const central =
  singleMemberConfig(`  # The port of a socket unit is published even if nothing listens on it.
  units:
    - name: opens.socket
      content: |
        [Socket]
        ListenStream=2375
ssh_authorized_keys:
  - ${authorizedKey.publicKey.trim()}
`);
let fixture: StartedDockerRuntime;
let nodes: readonly NodeHandle[] = [];

const openNode = (
  name: string,
  nodeState: NodeState,
  container: string | null = null,
): NodeAccess => {
  const { plan, state } = fixture;
  const node = stoppedStatus(plan).nodes.find((candidate) => candidate.name === name);
  return openAccess({
    state,
    plan,
    node: { ...node!, state: nodeState, container },
    environment: process.env,
  });
};
const run = (...args: readonly string[]): ReturnType<typeof execInContainer> =>
  execInContainer(containers!.engine, resourceName(toClusterKey(fixture.state), 'n1'), args);

useNodeImage();

beforeAll(async () => {
  if (containers === undefined) return;
  const spec = { name: `access-${process.pid}`, central: 1, workers: 1, ignoreUnknown: false };
  fixture = await startDockerRuntime(containers.engine, { ...spec, cloudConfigs: { central } });
  nodes = fixture.plan.nodes.map((node) => fixture.runtime.create(node));
  await nodes[0]!.start();
  // Kill the worker as soon as its container runs. It cannot find a cluster here, so `start` would
  // never resolve.
  const worker = nodes[1]!;
  const starting = worker.start().catch(() => undefined);
  const isRunning = async (): Promise<true | undefined> =>
    (await worker.inspect({ units: false })).state === 'running' ? true : undefined;
  await poll(isRunning, { clock: systemClock, what: 'the worker to run', timeoutMs: 60_000 });
  await worker.kill();
  await starting;
});

afterAll(async () => {
  if (containers !== undefined) await fixture[Symbol.asyncDispose]();
  rmSync(home, { recursive: true, force: true });
});

if (containers !== undefined) {
  describeAccess('docker', () => ({
    access: openNode('n1', 'running'),
    stopped: openNode('w1', 'killed'),
    writeLog: async (unit, lines) => {
      const script = lines.map((line) => `echo '${line}'`).join('; ');
      // systemd logs the description, which by default is the command with the text of all lines.
      const flags = ['-q', '--wait', `--unit=${unit}`, '--description=writer'];
      const { code, stderr } = await run('systemd-run', ...flags, 'sh', '-c', script);
      expect(code, stderr).toBe(0);
      await run('journalctl', '--sync');
    },
  }));
}

describe.runIf(containers !== undefined)('running a command in a container', () => {
  const createFakeTerminal = () => {
    const rawModeCalls: boolean[] = [];
    const stdin = Object.assign(new PassThrough(), {
      isTTY: true,
      setRawMode: (isRaw: boolean) => rawModeCalls.push(isRaw),
    });
    const captured = captureStdio(stdin);
    const stdout = Object.assign(captured.stdout, { isTTY: true, columns: 100, rows: 40 });
    const stdio: Stdio = { stdin, stdout, stderr: captured.stderr };
    return { stdio, stdin, stdout, rawModeCalls, captured };
  };

  it('allocates a terminal, enables raw mode and forwards size changes', async () => {
    const { stdio, stdin, stdout, rawModeCalls, captured } = createFakeTerminal();
    const script =
      'tty; echo $TERM; while :; do stty size; read line || exit 3; ' +
      'test "$line" != end || exit 4; done';

    // The program starts before Docker can set its terminal size, so poll until it reports the size.
    const waitForSize = (size: string): Promise<true> =>
      poll(
        async () => {
          stdin.write('\n');
          await systemClock.sleep(100);
          return captured.out().includes(`${size}\r\n`) ? true : undefined;
        },
        { clock: systemClock, what: `the size ${size}`, timeoutMs: 20_000 },
      );

    const running = openNode('n1', 'running').run(['sh', '-c', script], stdio);
    await captured.waitForOutput(/\d+ \d+\r\n/);
    await waitForSize('40 100');
    const rawModeWhileRunning = [...rawModeCalls];
    Object.assign(stdout, { columns: 120, rows: 50 });
    stdout.emit('resize');
    await waitForSize('50 120');
    stdin.write('end\n');

    expect(await running).toBe(4);
    expect(captured.out()).toMatch(/^\/dev\/pts\/\d+\r\n/);
    expect([rawModeWhileRunning, rawModeCalls]).toEqual([[true], [true, false]]);
    expect(stdout.listenerCount('resize')).toBe(0);
  });

  it('forwards Ctrl-C to the command running in the shell', async () => {
    const { stdio, stdin, captured } = createFakeTerminal();

    const shell = openNode('n1', 'running').shell(stdio);
    await captured.waitForOutput(/n1:~# /);
    stdin.write("sh -c 'echo at $PWD; exec sleep 60'\n");
    await captured.waitForOutput(/\r\n.*at \/root\r\n/s);
    stdin.write('\u0003');
    // Wait for the next prompt, because input typed before it is discarded.
    await captured.waitForOutput(/\^C[^]*n1:~# /);
    stdin.write('echo $?; exit 6\n');

    expect(await shell).toBe(6);
    expect(captured.out()).toContain('130\r\n');
  });

  it('runs as root with the login environment', async () => {
    const stdio = captureStdio();

    await openNode('n1', 'running').run(['sh', '-c', 'id -u; pwd; etcdctl cluster-health'], stdio);

    expect(stdio.out(), stdio.err()).toMatch(/^0\n\/\nmember .*cluster is healthy\n$/s);
  });

  it('copies files into a tmpfs mount', async () => {
    const access = openNode('n1', 'running');
    const file = join(home, 'file');
    writeFileSync(file, 'text\n');

    await copyFiles(
      { side: createFileAccess('/', ''), path: file },
      { side: access.files, path: '/run/file' },
    );

    expect((await run('cat', '/run/file')).stdout).toBe('text\n');
  });
});

describe.runIf(containers !== undefined)('the journal of a container', () => {
  it('prefixes plain-text messages with their time and source', async () => {
    await run('systemd-run', '-q', '--wait', '--unit=plain.service', 'echo', 'hello there');
    await run('journalctl', '--sync');

    const lines = await openNode('n1', 'running').lastLines('plain.service', 50);

    expect(lines.filter((text) => !text.includes(' systemd[1]: '))).toEqual([
      expect.stringMatching(/^\d{4}-\d\d-\d\dT[\d:.]+Z echo\[\d+\]: hello there$/),
    ]);
  });

  it("reads a killed node's journal even if its status still says `running`", async () => {
    const [withStaleState, withCurrentState] = await Promise.all(
      (['running', 'killed'] as const).map((nodeState) => openNode('w1', nodeState).loggedUnits()),
    );

    expect(withStaleState).toEqual(withCurrentState);
  });

  it.each([
    ['n1', 'running'],
    ['w1', 'killed'],
  ] as const)(
    'throws if journalctl fails on the node `%s`, which is %s',
    async (name, nodeState) => {
      await expect(openNode(name, nodeState).lastLines('etcd2.service', NaN)).rejects.toMatchObject(
        {
          code: 'E_FAILED',
          message: expect.stringMatching(
            new RegExp(`^cannot read the journal of ${name}: journalctl exited with 1: .*NaN`),
          ) as unknown,
        },
      );
    },
  );

  it('stops journalctl in the node when the follower is closed', async () => {
    const source = openNode('n1', 'running').log({ unit: 'etcd2.service', follow: true });
    await source.more();
    const countWhileFollowing = await poll(
      async () => {
        const { stdout } = await run('pgrep', '-c', 'journalctl');
        return stdout.trim() === '0' ? undefined : stdout.trim();
      },
      { clock: systemClock, what: 'journalctl to start', timeoutMs: 10_000 },
    );

    source.close();
    const countAfterClose = await poll(
      async () => ((await run('pgrep', '-c', 'journalctl')).stdout.trim() === '0' ? 0 : undefined),
      { clock: systemClock, what: 'journalctl to exit', timeoutMs: 10_000 },
    );

    expect([countWhileFollowing, countAfterClose]).toEqual(['1', 0]);
  });
});

describe.runIf(containers !== undefined)('ssh and Docker access from the host', () => {
  it('logs in as core with the cluster key and a per-node host key alias', async () => {
    const target = await openNode('n1', 'running', 'abc').ssh();
    const stdio = captureStdio();
    const args = ['ssh', '-F', 'none', '-i', target.identityFile ?? '', '-o', 'BatchMode=yes'];
    args.push('-o', `UserKnownHostsFile=${target.knownHostsFile}`);
    args.push('-o', `HostKeyAlias=${target.alias}`, '-o', 'StrictHostKeyChecking=accept-new');
    args.push('-p', String(target.port), '-l', target.user, target.host, 'id -un; exit 9');

    const code = await runWithStdio(args, stdio, { cwd: '/', env: process.env, where: 'here' });

    expect([code, stdio.out()], stdio.err()).toEqual([9, 'core\n']);
    expect(target).toMatchObject({
      host: '127.0.0.1',
      alias: `${fixture.plan.name}.n1.abc`,
      knownHostsFile: join(fixture.state.dir, 'ssh', 'known_hosts'),
    });
  });

  it('accepts an ssh key from the cloud-config and rejects an unknown key', async () => {
    const { host, port, user } = await openNode('n1', 'running').ssh();
    const unknownKey = ensureSshKey(join(home, 'unknown'));
    const settings = ['BatchMode=yes', 'IdentitiesOnly=yes', 'StrictHostKeyChecking=no'];
    const options = [...settings, 'UserKnownHostsFile=/dev/null'].flatMap((setting) => [
      '-o',
      setting,
    ]);
    const login = (keyDir: string): Promise<number> => {
      const key = join(home, keyDir, 'ssh', 'id_ed25519');
      const args = ['ssh', '-F', 'none', '-i', key, ...options];
      const destination = ['-p', String(port), '-l', user, host, 'exit 9'];
      return runWithStdio([...args, ...destination], captureStdio(), {
        cwd: '/',
        env: {},
        where: 'here',
      });
    };

    expect(unknownKey.publicKey).not.toBe(authorizedKey.publicKey);
    expect([await login('authorized'), await login('unknown')]).toEqual([9, 255]);
  });

  it('rejects ssh and Docker access to a paused or killed node', async () => {
    await expect(openNode('n1', 'paused').ssh()).rejects.toMatchObject({ code: 'E_FAILED' });
    await expect(openNode('n1', 'killed').dockerHost()).rejects.toMatchObject({ code: 'E_FAILED' });
  });

  it('returns the host port that forwards to port 2375 as DOCKER_HOST', async () => {
    const port = fixture.plan.nodes[0]!.published?.['2375'];

    expect(await openNode('n1', 'running').dockerHost()).toBe(`tcp://127.0.0.1:${port}`);
  });

  it('explains how to publish port 2375 if it is not published', async () => {
    await expect(openNode('w1', 'running').dockerHost()).rejects.toMatchObject({
      code: 'E_NODE_LACKS',
      message: 'port 2375 of w1 is not published: the node has no Docker daemon listening on it',
      remedies: [
        "add a socket unit that listens on 2375 to the node's cloud-config",
        `corral shell w1 -n ${fixture.plan.name}`,
      ],
    });
  });
});

// This test must run last, because it kills the node.
it.runIf(containers !== undefined)(
  'keeps following a log after the node is killed and restarted',
  async () => {
    const source = openNode('n1', 'running').log({ unit: 'etcd2.service', follow: true });
    const linesBefore = await source.more();
    await nodes[0]!.kill();

    const killedNode = openNode('n1', 'killed');
    const snapshot = killedNode.log({ unit: 'etcd2.service', follow: false });
    const allLines = await snapshot.more();
    const last = await killedNode.lastLines('etcd2.service', 1);
    await nodes[0]!.start();
    const linesAfterRestart = await poll(
      async () => {
        const lines = await source.more();
        return lines.length > 0 ? lines : undefined;
      },
      { clock: systemClock, what: 'log lines after the restart', timeoutMs: 20_000 },
    );
    source.close();

    expect(linesBefore.length).toBeGreaterThan(3);
    expect(allLines.slice(0, linesBefore.length)).toEqual(linesBefore);
    expect(last).toEqual([allLines.at(-1)!.text]);
    expect(linesBefore.map(({ text }) => text)).not.toContain(linesAfterRestart[0]!.text);
  },
);
