import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { spawn } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { allowsUserNamespaces } from '@corral/kit/testing';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { openAccess } from '../../../src/nodes/choose-runtime.js';
import { ClusterState } from '../../../src/model/state/cluster-state.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import { describeAccess } from '../access/access.contract.js';
import { captureStdio } from '../../support/stdio.js';
import { createTempDir } from '../../support/temp-dir.js';
import { testPlan } from '../../support/plan.js';

const home = mkdtempSync(join(tmpdir(), 'corral-access-'));
const plan = testPlan({ name: 'a' });
const state = new ClusterState(home, 'a');
state.writePlan(plan);
const [stoppedNode] = stoppedStatus(plan).nodes;
const root = state.nodeRoot('n1');
mkdirSync(join(root, 'etc'), { recursive: true });
mkdirSync(state.nodeLogs('n1'), { recursive: true });
for (const name of ['hostname', 'profile']) writeFileSync(join(root, 'etc', name), 'n1\n');

afterAll(() => rmSync(home, { recursive: true, force: true }));

const hasSandbox = allowsUserNamespaces('the files that commands see on a process node');
const environment = { PATH: process.env['PATH'], HOME: home };
const openNode = (extraEnv: Record<string, string> = {}) =>
  openAccess({
    state,
    plan,
    node: { ...stoppedNode!, state: 'running', root },
    environment: { ...environment, ...extraEnv },
  });

describeAccess('process', () => ({
  access: openNode(),
  ...(hasSandbox ? {} : { warning: /^you see the host's files.*\n/ }),
  stopped: openAccess({ state, plan, node: { ...stoppedNode!, state: 'killed' }, environment }),
  writeLog: (unit, lines) => {
    const text = lines.map((line) => `${line}\n`).join('');
    appendFileSync(join(state.nodeLogs('n1'), `${unit}.log`), text);
    return Promise.resolve();
  },
}));

describe('commands, shells and file transfers on a process node', () => {
  it("runs commands in the node's root, with CORRAL_DIAL and CORRAL_NAME set", async () => {
    const stdio = captureStdio();

    await openNode().run(['sh', '-c', 'pwd; echo $CORRAL_DIAL $CORRAL_NAME'], stdio);

    expect(stdio.out()).toBe(`${root}\n7.1 a\n`);
  });

  it.runIf(hasSandbox)(
    "lets a command see the node's files and the user's home and working directories",
    async () => {
      const stdio = captureStdio();
      const dir = createTempDir();
      writeFileSync(join(dir, 'mine'), 'mine\n');
      writeFileSync(join(home, 'own'), 'own\n');
      writeFileSync(join(root, 'etc', 'added'), 'now\n');
      const script = `cat /etc/added ${dir}/mine ~/own; hostname; echo written >/etc/written`;

      await openNode({ PWD: dir }).run(['sh', '-c', `${script}; loginctl`], stdio);

      expect(stdio.out()).toBe('now\nmine\nown\nn1\n');
      expect(stdio.err()).toMatch(/^loginctl: .*use --runtime docker\n$/);
      expect(readFileSync(join(root, 'etc', 'written'), 'utf8')).toBe('written\n');
      expect(existsSync('/etc/written')).toBe(false);
    },
  );

  it("uses the node's systemctl and journalctl instead of the host's", async () => {
    const stdio = captureStdio();

    await openNode().run(['systemctl', 'is-active', 'a'], stdio);
    await openNode().run(['sh', '-c', 'journalctl -u a'], stdio);

    const errorPattern =
      /^cannot reach the unit supervisor of this node at .*\/n1\/inside\/own\/units\/socket: /gm;
    expect(stdio.err().match(errorPattern)).toHaveLength(2);
  });

  it("runs a command without overwriting the programs that the node's units use", async () => {
    const unitProgram = join(root, '..', 'inside', 'usr', 'bin', 'etcdctl');
    mkdirSync(join(unitProgram, '..'), { recursive: true });
    writeFileSync(unitProgram, 'unit program\n');

    await openNode().run(['sh', '-c', 'etcdctl --version'], captureStdio());

    expect(readFileSync(unitProgram, 'utf8')).toBe('unit program\n');
  });

  it('runs a program that exists only on the host outside the sandbox', async () => {
    const stdio = captureStdio();
    const dir = createTempDir();
    writeFileSync(join(dir, 'tool'), '#!/bin/sh\npwd; cat "$0"\n', { mode: 0o755 });

    expect(await openNode().run([join(dir, 'tool')], stdio)).toBe(0);

    expect(stdio.out()).toBe(`${root}\n#!/bin/sh\npwd; cat "$0"\n`);
  });

  it('warns about a program that exists only on the host, and checks its arguments', async () => {
    const stdio = captureStdio();
    // TMPDIR may be a directory that nodes do not replace.
    const dir = mkdtempSync('/tmp/corral-host-');
    onTestFinished(() => rmSync(dir, { recursive: true }));
    const tool = join(dir, 'tool');
    writeFileSync(tool, '#!/bin/sh\necho "$1"\n', { mode: 0o755 });

    await openNode().run([tool, 'etc/hostname'], stdio);
    const rejected = openNode().run([tool, '/etc/hostname'], stdio);
    await expect(rejected).rejects.toMatchObject({ code: 'E_HOST_FILES' });
    await openNode().run([tool, '/etc/passwd'], stdio, { host: true });

    expect(stdio.out()).toBe('etc/hostname\n/etc/passwd\n');
    expect(stdio.err()).toBe(
      `you see the host's files, not those of n1: ${tool} exists only on the host\n`,
    );
  });

  it.runIf(hasSandbox)(
    "points fleetctl at the node's fleetd and ignores the user's FLEETCTL_ settings",
    async () => {
      const stdio = captureStdio();
      const dir = createTempDir();
      const script = 'env | sed -n "s/^FLEETCTL_//p"';
      writeFileSync(join(dir, 'tool'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
      const access = openNode({
        FLEETCTL_ENDPOINT: 'unix:///mine',
        FLEETCTL_TUNNEL: 'my-host',
        FLEETCTL_EXPERIMENTAL_API: 'false',
        FLEETCTL_SSH_USERNAME: 'me',
      });

      await access.run(['sh', '-c', script], stdio);
      await access.run([join(dir, 'tool')], stdio);

      const endpoints = ['file:///run/fleet.sock', `file://${root}/run/fleet.sock`];
      expect(stdio.out()).toBe(endpoints.map((endpoint) => `ENDPOINT=${endpoint}\n`).join(''));
    },
  );

  it('rejects ssh and Docker access with E_NODE_LACKS', async () => {
    await expect(openNode().ssh()).rejects.toMatchObject({
      code: 'E_NODE_LACKS',
      message: 'process nodes have no sshd',
      remedies: ['corral shell n1 -n a'],
    });
    await expect(openNode().dockerHost()).rejects.toMatchObject({ code: 'E_NODE_LACKS' });
  });

  it('prefixes the bash prompt with the node name after loading ~/.bashrc', async () => {
    writeFileSync(join(home, '.bashrc'), 'PS1="mine> "; echo started\n');
    const stdio = captureStdio('echo "$0 $CORRAL_NODE_NAME"\nexit 4\n');
    const interactive = captureStdio();

    const code = await openNode({ SHELL: '/bin/bash' }).shell(stdio);
    const rcFile = join(state.dir, 'shell', 'bashrc');
    const script = `set -- --rcfile ${rcFile}; . ${rcFile}; printf "%s" "$PS1"`;
    await openNode().run(['bash', '-c', script], interactive);

    expect([code, stdio.out()]).toEqual([4, '/bin/bash n1\n']);
    expect(interactive.out()).toBe('started\n[n1] mine> ');
  });

  it('sets PS1 for a shell other than bash', async () => {
    const stdio = captureStdio('echo "$PS1"');

    await openNode({ SHELL: '/bin/sh' }).shell(stdio);

    expect(stdio.out()).toBe('[n1] \\$ \n');
  });

  it('falls back to /bin/sh if SHELL is empty', async () => {
    const stdio = captureStdio('echo $0');

    await openNode({ SHELL: '' }).shell(stdio);

    expect(stdio.out()).toBe('/bin/sh\n');
  });

  it.each(['/tmp', '/opt/bin', '/etc/ssl'])(
    'can copy to %s before any command has run',
    async (path) => {
      const node = { ...stoppedNode!, root: createTempDir() };

      const { files } = openAccess({ state, plan, node, environment });

      expect(await files.kindOf(path, { follow: true })).toBe('folder');
    },
  );

  it('points etcdctl at the URL that the etcd on the node has now', async () => {
    const url = `https://${stoppedNode!.address}:12379`;
    const observedSettings = { ETCD_LISTEN_CLIENT_URLS: url };
    const movedPlan = { ...plan, nodes: plan.nodes.map((node) => ({ ...node, observedSettings })) };
    const node = { ...stoppedNode!, state: 'running', root } as const;
    const stdio = captureStdio();

    await openAccess({ state, plan: movedPlan, node, environment }).run(
      ['sh', '-c', 'echo $ETCDCTL_ENDPOINTS'],
      stdio,
    );

    expect(stdio.out()).toBe(`${url}\n`);
  });

  it('does not resolve paths outside the node root', async () => {
    const { files } = openNode();

    expect(await files.kindOf('/../../../../etc/passwd', { follow: true })).toBeUndefined();
    expect(await files.kindOf('/../etc/hostname', { follow: true })).toBe('file');
  });

  it('refuses to extract through a symlink that points outside the node', async () => {
    const { files } = openNode();
    const dir = createTempDir();
    mkdirSync(join(dir, 'from', 'data'), { recursive: true });
    mkdirSync(join(dir, 'there'));
    mkdirSync(join(root, 'in', 'real'), { recursive: true });
    writeFileSync(join(dir, 'from', 'data', 'a'), 'a\n');
    const archive = (): Readable =>
      spawn('tar', ['-C', join(dir, 'from'), '-c', 'data/a'], { stdio: 'pipe' }).stdout;

    symlinkSync('real', join(root, 'in', 'data'));
    await files.unpack('/in', archive());
    rmSync(join(root, 'in', 'data'));
    symlinkSync(join(dir, 'there'), join(root, 'in', 'data'));
    const rejected = files.unpack('/in', archive());

    await expect(rejected).rejects.toMatchObject({
      message: 'cannot write n1:/in/data/a: n1:/in/data is a symlink that points outside the node',
    });
    expect(readdirSync(join(dir, 'there'))).toEqual([]);
    expect(readdirSync(join(root, 'in', 'real'))).toEqual(['a']);
  });

  it('extracts sparse files and non-UTF-8 names, and rejects data that is not a tar archive', async () => {
    const { files } = openNode();
    const dir = createTempDir();
    const name = Buffer.from('gr\xfcn', 'latin1');
    const sparseContent = Buffer.concat([
      Buffer.alloc(500_000),
      Buffer.from('text'),
      Buffer.alloc(500_000),
    ]);
    writeFileSync(Buffer.concat([Buffer.from(`${dir}/`), name]), 'a\n');
    writeFileSync(join(dir, 'holes'), sparseContent);
    const archive = spawn('tar', ['-C', dir, '-Sc', '.'], { stdio: 'pipe' }).stdout;

    await files.unpack('/as-it-is', archive);
    const rejected = files.unpack('/as-it-is', Readable.from([gzipSync('text')]));

    await expect(rejected).rejects.toMatchObject({ code: 'E_FAILED' });
    const targetDir = join(root, 'as-it-is');
    expect(readdirSync(targetDir, 'buffer').sort((a, b) => a.compare(b))).toEqual([
      name,
      Buffer.from('holes'),
    ]);
    expect(readFileSync(join(targetDir, 'holes')).equals(sparseContent)).toBe(true);
  });
});
