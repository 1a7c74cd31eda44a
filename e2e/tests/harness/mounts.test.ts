// Tests `corral up --mount`: what the nodes see, and that Corral leaves the sources alone.
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Cluster } from '@corral/cluster';
import { nodeImageReference } from '@corral/images';
import { DefaultCluster, binDir } from '../../support/default-cluster.js';
import { findDaemonPid, killDaemon } from '../../support/docker.js';
import { describeEachRuntime } from '../../support/each-runtime.js';

const eventually = { timeout: 60_000, interval: 100 };

const files = {
  'my app/bin/run':
    '#!/bin/sh\ntouch new 2>/dev/null\necho "$GREETING" $(cat ../page /etc/app.conf) $(ls)\n',
  'my app/env': 'GREETING=hello\n',
  'my app/page': 'first\n',
  'app.conf': 'conf\n',
  'data/precious': 'precious\n',
  'central.yaml': `#cloud-config
coreos:
  etcd2:
    listen-client-urls: http://0.0.0.0:2379
    advertise-client-urls: http://$private_ipv4:2379
  units:
    - name: app.path
      command: start
      content: |
        [Path]
        PathChanged=/opt/app/page
    - name: app.service
      command: start
      content: |
        [Unit]
        ConditionPathExists=/opt/app/page
        ConditionPathExistsGlob=/opt/app/bin/*
        [Service]
        Type=oneshot
        EnvironmentFile=/opt/app/env
        WorkingDirectory=/opt/app/bin
        ExecStart=/opt/app/bin/run
        StandardOutput=append:/srv/out/log
`,
  'out/log': '',
};

describeEachRuntime('mounts on %s nodes', { timeout: 240_000 }, (runtime) => {
  let cluster: DefaultCluster;
  let dir: string;
  /** A directory of the user that is also a valid path on a node. */
  let workDir: string;
  const images: string[] = [];

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'corral-mounts-'));
    workDir = mkdtempSync(join(homedir(), 'corral-mounts-'));
    mkdirSync(join(workDir, 'app'));
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(dir, name)), { recursive: true });
      writeFileSync(join(dir, name), text, { mode: 0o755 });
    }
    cluster = await DefaultCluster.up(
      runtime,
      '--central=1',
      '--workers=0',
      `--cloud-config=central=${dir}/central.yaml`,
      `--mount=${dir}/my app:/opt/app`,
      `--mount=${dir}/my app:${workDir}/app`,
      `--mount=n1=${dir}/app.conf:/etc/app.conf`,
      `--mount=central=${dir}/out:/srv/out:rw`,
      `--mount=${dir}/data:/var/local/data:rw`,
    );
  }, 600_000);
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]();
    for (const image of images) execFileSync('docker', ['rmi', image]);
    for (const path of [dir, workDir]) rmSync(path, { recursive: true });
  }, 180_000);

  const read = (name: string): string => readFileSync(join(dir, name), 'utf8');
  const exec = (node: string, script: string): Promise<string> =>
    cluster.corral('exec', node, '--', 'sh', '-ec', script);
  /** A file's ctime covers its content, mode and owner. */
  const snapshotData = (): unknown =>
    ['.', ...readdirSync(join(dir, 'data'))].map((name) => [
      name,
      statSync(join(dir, 'data', name)).ctimeMs,
    ]);

  it('runs a unit from a read-only mount at boot', async () => {
    await expect.poll(() => read('out/log'), eventually).toBe('hello first conf run\n');
  });

  it('shows edits to units, also a file that is replaced in a directory', async () => {
    writeFileSync(join(dir, 'app.conf'), 'edited\n');
    writeFileSync(join(dir, 'page.new'), 'second\n');
    renameSync(join(dir, 'page.new'), join(dir, 'my app/page'));

    await expect.poll(() => read('out/log'), eventually).toContain('hello second edited run\n');
  });

  it('lets commands write only to a :rw mount', async () => {
    await exec('n1', 'cp /opt/app/env /srv/out/copy');

    expect(read('out/copy')).toBe(files['my app/env']);
    await expect(exec('n1', 'rm /opt/app/env')).rejects.toThrow('Read-only file system');
    await expect(exec('n1', ': >/etc/app.conf')).rejects.toThrow('Read-only file system');
  });

  it.for(['', '/app'])("is not covered by the user's working directory %s", async (subdir) => {
    const script = 'cd "$0$1" && corral exec n1 -- rm "$0/app/env"';
    const { stderr } = await cluster.run(['sh', '-c', script, workDir, subdir]);

    expect(stderr).toContain('Read-only file system');
  });

  it.runIf(runtime === 'process')('points `corral cp` to the source', async () => {
    await expect(cluster.corral('cp', 'n1:/opt/app/env', 'copy')).rejects.toThrow(
      'my app/env directly',
    );
  });

  it.runIf(runtime === 'process')('rejects a mount on a host without namespaces', async () => {
    // The limit applies only inside the new user namespace.
    const script =
      'echo 0 >/proc/sys/user/max_user_namespaces; corral up other --mount "$0:/opt/a"';
    const { stderr } = await cluster.run(['unshare', '--map-root-user', 'sh', '-ec', script, dir]);

    expect(stderr).toContain('at /opt/a: this machine does not allow namespaces');
  });

  it.runIf(runtime === 'docker')('shows a mount to Docker inside the node', async () => {
    const script = `tar -ch /bin/cat $(ldd /bin/cat | grep -o '/[^ ]*') | docker import - cat >&2
      docker run --rm --network none -v /opt/app:/app cat /bin/cat /app/env`;

    expect(await exec('n1', script)).toBe(files['my app/env']);
  });

  it('reports replaced and missing sources, and repairs them with `up`', async () => {
    const readStatus = async (): Promise<string> =>
      (await cluster.run(['corral', 'status'])).stdout;
    const [app, conf, copy] = [join(dir, 'my app'), join(dir, 'app.conf'), join(dir, 'copy')];
    expect(await readStatus()).toContain('HEALTHY');
    cpSync(app, copy, { recursive: true });
    rmSync(app, { recursive: true });
    expect.soft(await readStatus()).toContain(`${app} no longer exists`);
    const withoutSource = await cluster.run(['corral', 'up']);
    expect
      .soft([withoutSource.code, withoutSource.stderr])
      .toEqual([0, expect.stringContaining('keeps its stale mounts')]);
    cpSync(copy, app, { recursive: true });
    renameSync(conf, `${conf}~`);
    writeFileSync(conf, 'replaced\n');
    if (runtime === 'docker') await killDaemon(Cluster.attach(cluster.home, 'default').folder);

    const status = await readStatus();
    expect(status).toContain('DEGRADED');
    expect(status.match(/(?<=is stale: ).*(?= was replaced)/g)).toEqual([app, app, conf]);
    expect(status).toContain('fix: corral up default');
    await cluster.corral('up', 'default');

    expect(await readStatus()).toContain('HEALTHY');
    await expect.poll(() => read('out/log'), eventually).toContain('hello second replaced run\n');
  });

  it('gives an added node its mounts, and keeps the sources when it is removed', async () => {
    const before = snapshotData();
    await cluster.corral('node', 'add');

    expect(await exec('w1', 'test ! -e /srv/out; cat /var/local/data/*')).toBe('precious\n');
    await cluster.corral('node', 'rm', 'w1');
    expect(snapshotData()).toEqual(before);
  });

  it.runIf(runtime === 'docker')(
    'keeps a source in an upgrade, even if the node deleted its parent directory',
    async () => {
      const before = snapshotData();
      const image = `corral-mounts-test:${process.pid}`;
      const input = `FROM ${nodeImageReference()}\nLABEL test=mounts\n`;
      execFileSync('docker', ['build', '--tag', image, '-'], { input, stdio: 'pipe' });
      images.push(image);
      await exec('n1', 'umount /var/local/data; rmdir /var/local/data /var/local');

      await cluster.corral('upgrade', '--to', image);

      expect(snapshotData()).toEqual(before);
      expect(await exec('n1', 'cat /var/local/data/*')).toBe('precious\n');
    },
  );

  it.for([
    'node restart n1',
    'node reboot n1',
    'dev cloudinit',
    ...(runtime === 'docker' ? ['upgrade', 'fault power-loss n1'] : []),
  ])('rejects `%s` before it stops a node whose source is gone', async (command) => {
    await cluster.corral('node', 'start', 'n1');
    renameSync(join(dir, 'my app'), join(dir, 'moved'));
    onTestFinished(() => renameSync(join(dir, 'moved'), join(dir, 'my app')));

    await expect(cluster.corral(...command.split(' '))).rejects.toThrow('no longer exists');
    expect((await Cluster.attach(cluster.home, 'default').resolve('n1')).state).toBe('running');
  });

  it('does not start a node whose source is gone', async () => {
    await cluster.corral('node', 'stop', 'n1');
    renameSync(join(dir, 'my app'), join(dir, 'moved'));
    onTestFinished(() => renameSync(join(dir, 'moved'), join(dir, 'my app')));

    await expect(cluster.corral('node', 'start', 'n1')).rejects.toThrow('no longer exists');
  });

  it('keeps the sources through a power loss, a reset and `down`', async () => {
    await cluster.corral('node', 'start', 'n1');
    // In a container, the store's hooks could record a write to a mount, for the power loss to undo.
    const hooks =
      runtime === 'docker' ? '--require /usr/lib/corral/machine/disk-and-clock.cjs' : '';
    await exec(
      'n1',
      `node ${hooks} -e "fs.writeFileSync('/var/local/data/new', 'unsynced'); process.exit()"`,
    );
    const before = snapshotData();
    const attached = Cluster.attach(cluster.home, 'default');

    await attached.powerLoss('n1');
    await attached.reset();
    await cluster.corral('down');

    expect(snapshotData()).toEqual(before);
  });

  it('keeps the sources when `gc` removes an abandoned cluster', async () => {
    const before = snapshotData();
    const config = join(dir, 'cluster.yaml');
    writeFileSync(
      config,
      `runtime: ${runtime}\ncentral: 1\nworkers: 0\nmount: [./data:/var/local/data:rw]\n`,
    );
    const script = '"$0/corral" exec n1 -- cat /var/local/data/precious; exec sleep 600';
    const run = cluster.start(['corral', 'run', `--config=${config}`, 'sh', '-c', script, binDir]);
    onTestFinished(() => run.kill());
    await expect
      .poll(() => run.output.stderr + run.output.stdout, eventually)
      .toMatch(/^precious$/m);
    const name = Cluster.list(cluster.home).find((other) => other !== 'default')!;
    const { folder } = Cluster.attach(cluster.home, name);
    // Neither process may notice the other's death, or it would remove the cluster itself.
    process.kill(findDaemonPid(folder)!, 'SIGSTOP');
    await run.kill();
    await killDaemon(folder);

    expect(await cluster.corral('gc')).toContain(`abandoned or partly created clusters: ${name}`);
    expect(snapshotData()).toEqual(before);
  });
});
