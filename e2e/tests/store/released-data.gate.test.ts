// Tests that the current version reads each released format, with the data of the release that introduced it.
// A new release needs a case here only for a new format. released-data.nightly.test.ts has all other data.
import { execFile, spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { useNodeImage, withNodeImage } from '@corral/cluster/testing';
import { poll, systemClock } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { docker, listDockerResources } from '../../support/docker.js';
import { canBoot } from '../../support/each-runtime.js';
import {
  testReports,
  testV2Data,
  testV2OnlyCluster,
  testV3Data,
} from './support/released-cases.js';
import {
  extractService,
  readDistinctFaults,
  readFaults,
  readJson,
  readMarks,
  readMemberEnvironments,
  readRecordedVerdict,
  replayCheck,
  runInProject,
} from './support/released-checks.js';
import { extractComposeCluster } from './support/released-compose.js';
import {
  bootClusterFile,
  corpusDir,
  createCorralRunner,
  etcdctl,
  extractReleasedData,
  repoRoot,
} from './support/released-data.js';

testV2Data('697853d');
testV2OnlyCluster('697853d');
testV3Data('1d3751a6', '4a356d7ea8aeb856');

describe('a cluster with fleet stored by release 1d3751a6', () => {
  const release = '1d3751a6';

  it('starts with its keys and runs its fleet units', async () => {
    const corral = await createCorralRunner(extractReleasedData(release, 'home3'), 'kept3');

    await corral('start', 'kept3');

    const [url = ''] =
      (await corral('env', '-n', 'kept3', '--api', 'v3')).match(/http:[^,'"\s]+/) ?? [];
    expect(await etcdctl(url, 'get', 'kept', '--print-value-only')).not.toBe('');
    expect(await corral('etcdctl', '-n', 'kept3', 'get', '/kept')).not.toBe('');
    const isUnitRunning = async (): Promise<true | undefined> =>
      /kept\.service.*running/.test(await corral('fleetctl', '-n', 'kept3', 'list-units')) ||
      undefined;
    await poll(isUnitRunning, {
      clock: systemClock,
      what: 'the fleet unit to run',
      timeoutMs: 60_000,
    });
  });
});

describe.each([
  ['745b3ee7', []],
  // This release wrote version 2 of the file format, in which a fault is accepted for one specific
  // test.
  ['f94488f1', ['--test', 'jobs.test.js > each letter is sent']],
] as const)('corral-try.json written by release %s', (release, testFlags) => {
  it('still marks its finding as accepted', async () => {
    const project = mkdtempSync(join(tmpdir(), 'corral-stored-'));
    onTestFinished(() => rmSync(project, { recursive: true, force: true }));
    cpSync(join(repoRoot, 'examples/jobs/node'), project, { recursive: true });
    cpSync(join(corpusDir, `${release}-corral-try.json`), join(project, 'corral-try.json'));
    writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
    symlinkSync(join(repoRoot, 'node_modules'), join(project, 'node_modules'));
    const id = 'Txn: if jobs/0 exists: delete jobs/0#1=answer-lost';

    const { stdout } = await promisify(execFile)(
      join(repoRoot, 'dist/bin/corral'),
      ['try', ...testFlags, '--only', id, '-o', 'json', '--', 'node', '--test', 'jobs.test.js'],
      { cwd: project, env: { ...process.env, CORRAL_HOME: project, CORRAL_RUNTIME: 'process' } },
    );

    expect(JSON.parse(stdout)).toMatchObject({ findings: [{ id, isAccepted: true }] });
  });
});

describe('a project stored by release 24f4c606', () => {
  it('`corral up` starts its cluster with its keys and its mount', async () => {
    const dir = realpathSync(extractReleasedData('24f4c606', 'project'));
    // The plan has absolute paths. Without this change, the project would count as moved.
    const planFile = join(dir, 'home/clusters/myapp/plan.json');
    const plan = readFileSync(planFile, 'utf8');
    writeFileSync(planFile, plan.replaceAll('/tmp/corral-24f4c606/project', dir));
    const corral = await createCorralRunner(join(dir, 'home'), 'myapp', join(dir, 'myapp'));

    const status: unknown = JSON.parse(await corral('up', '-o', 'json'));

    expect(status).toMatchObject({ name: 'myapp', state: 'healthy' });
    expect(await corral('etcdctl', 'get', 'kept', '--print-value-only')).toBe('v1\n');
    expect(await corral('exec', 'w1', '--', 'cat', '/opt/app/greeting')).toBe('hello\n');
  });
});

describe('a project with its own proxy stored by release 06fc92a1', () => {
  it('`corral up` starts its cluster with its keys and that proxy', async () => {
    const dir = realpathSync(extractReleasedData('06fc92a1', 'project'));
    const planFile = join(dir, 'home/clusters/kept/plan.json');
    const plan = readFileSync(planFile, 'utf8');
    writeFileSync(planFile, plan.replaceAll('/tmp/corral-06fc92a1/project', dir));
    const proxy = join(dir, 'myapp/proxy.mjs');
    writeFileSync(proxy, `console.log('the edited proxy runs');\n${readFileSync(proxy, 'utf8')}`);
    const corral = await createCorralRunner(join(dir, 'home'), 'kept', join(dir, 'myapp'));

    const status: unknown = JSON.parse(await corral('up', '-o', 'json'));

    expect(status).toMatchObject({ name: 'kept', state: 'healthy', replace: { proxy } });
    expect(await corral('exec', 'w1', '--', 'etcdctl', 'get', '/kept')).toBe('v1\n');
    await expect
      .poll(() => corral('logs', 'w1'), { timeout: 30_000 })
      .toContain('the edited proxy runs');
    expect(readJson(dir, 'home/clusters/kept/plan.json')).toHaveProperty('allowHostEtcd', true);
  });
});

describe.runIf(canBoot('docker'))('disks stored by release 02bd135a', { timeout: 300_000 }, () => {
  useNodeImage();

  const readPlannedDisks = (home: string): unknown =>
    (JSON.parse(readFileSync(join(home, 'clusters/db/plan.json'), 'utf8')) as { disk: unknown })
      .disk;

  it('a node mounts them with their files, owners and modes', async () => {
    const dir = extractReleasedData('02bd135a', 'disks');
    const home = join(dir, 'new-home');
    const options = { cwd: join(dir, 'db'), env: { ...process.env, CORRAL_HOME: home } };
    const corral = async (...args: string[]): Promise<string> =>
      (await promisify(execFile)(join(repoRoot, 'dist/bin/corral'), args, options)).stdout;
    onTestFinished(async () => {
      await corral('down', 'db', '--if-exists');
    });
    // A container is too large for the corpus, so a new one gets the files behind the stored disks.
    await corral('up', '--no-pull');
    await corral('stop');
    const filters = [`label=io.corral.home=${home}`, 'label=io.corral.node=n1'];
    const container = docker('ps', '-aq', ...filters.flatMap((filter) => ['--filter', filter]));
    docker('cp', `${dir}/n1/.`, `${container.trim()}:/usr/lib/corral/disk-files`);

    await corral('start');

    const run = (script: string) => corral('exec', 'n1', '--', 'sh', '-ec', script);
    expect(readPlannedDisks(home)).toEqual(readPlannedDisks(join(dir, 'home')));
    expect(await run('cd /srv/data; cat link; stat -c "%U %a" private')).toBe('hello\ncore 700\n');
    expect(await run('seq 10000 | cmp - /srv/log/numbers && echo same')).toBe('same\n');
    // The disks were recorded during a `disk --full` fault, which this cluster does not have.
    expect(await run('dd if=/dev/zero of=/srv/data/new bs=1M count=1 conv=fsync; echo $?')).toBe(
      '0\n',
    );
  });
});

describe('cluster files accepted by release 24f4c606', () => {
  it('every key and spelling has the same effect', async () => {
    const { plan, dir, ports } = await bootClusterFile('corral.yaml');

    const workerFile = join(dir, 'worker.yaml');
    expect(plan).toMatchObject({
      name: 'every_key-1',
      runtime: 'process',
      nodes: [
        {
          cloudConfig: { file: 'built-in easy central.yaml' },
          environment: {
            ETCD_FAILOVER: 'quick',
            ETCD_MAX_TXN_OPS: '64',
            ETCD_SNAPSHOT_COUNT: '5000',
            ETCD_QUOTA_BACKEND_BYTES: '16777216',
            ETCD_MAX_WALS: '7',
            ETCD_MAX_SNAPSHOTS: '6',
            ETCD_STRICT_RECONFIG_CHECK: 'false',
          },
        },
        {
          cloudConfig: { path: workerFile },
          options: {
            'proxy-failure-wait': '4000',
            'proxy-dial-timeout': '900',
            'fleet.agent-ttl': '10s',
            'fleet.engine-reconcile-interval': '1.50',
          },
        },
      ],
      roleCloudConfigs: { worker: { path: workerFile } },
      ports: ports.slice(0, 2),
      mount: [
        { source: dir, path: '/opt/all', isWritable: false },
        { target: 'central', source: dir, path: '/opt/central', isWritable: false },
        { target: 'worker', source: dir, path: '/opt/worker', isWritable: true },
        { target: 'n1', source: workerFile, path: '/opt/file', isWritable: false },
      ],
      publishedPorts: [
        { node: 'n1', port: 8000 },
        { node: 'w1', port: 8000 },
        { node: 'w1', port: 8001 },
        { node: 'w1', port: 8002, hostPort: ports[2] },
      ],
    });
  });
});

testReports('3ea2a4fa', [
  ['service', 'every-fault', 9],
  ['service', 'register', 0],
  ['service', 'shrunk', 9],
]);

describe('service checks stored by release 3ea2a4fa', { timeout: 600_000 }, () => {
  it.runIf(canBoot('docker'))(
    withNodeImage('repro.sh injects the same faults of every kind, and finds the same anomaly'),
    async () => {
      const dir = extractService('3ea2a4fa');

      const output = await replayCheck(dir, 'every-fault');

      const { anomalies, faults, damage, copies, recovered } = readRecordedVerdict(
        '3ea2a4fa',
        'every-fault',
      );
      expect(output, output.stderr).toMatchObject({
        code: 9,
        verdict: { anomalies, faults, damage, copies, recovered },
      });
      expect(output.verdict).not.toHaveProperty('clientCrashes');
      expect(readFaults(join(dir, 'replay'))).toEqual(readFaults(join(dir, 'every-fault')));
      expect(readJson(dir, 'replay/schedule.json')).toMatchObject(
        readJson(dir, 'every-fault/schedule.json') as object,
      );
    },
  );

  it('the client runs the register workload, with every type of response', async () => {
    const dir = extractService('3ea2a4fa');
    const flags =
      '--config process.yaml --workload register --faults none --time 1s --seed 1 --clients 1 --out new';

    const output = await runInProject(
      dir,
      'corral',
      'check',
      'run',
      '--client',
      'node client.mjs setup',
      ...flags.split(' '),
    );

    expect(output, output.stderr).toMatchObject({ code: 0, verdict: { linearizable: true } });
    expect(output.verdict).not.toHaveProperty('clientCrashes');
    const { notTaken, unknown } = output.verdict as Record<string, number>;
    expect(notTaken).toBeGreaterThan(0);
    expect(unknown).toBeGreaterThan(0);
    const log = readFileSync(join(dir, 'new/client.log'), 'utf8');
    for (const text of [
      'setup: unsupported',
      'read: ok',
      'write: ok',
      'cas: ok',
      'the client dropped the request',
    ])
      expect(log).toContain(text);
  });
});

testReports('25f0910b', [
  ['service', 'lost', 9],
  ['etcd', 'step', 0],
]);

describe('schedules with roles stored by release 25f0910b', { timeout: 300_000 }, () => {
  it('repro.sh aims at the primary that the client names, and reads after the round', async () => {
    const dir = extractService('25f0910b');

    const output = await replayCheck(dir, 'roles');

    // `notCovered` would list an unknown primary, or a read that is not repeatable.
    const { situations, copies, notCovered } = readRecordedVerdict('25f0910b', 'roles');
    expect(output, output.stderr).toMatchObject({
      code: 0,
      verdict: { situations, copies, notCovered },
    });
    expect(readFaults(join(dir, 'replay'))).toEqual(readFaults(join(dir, 'roles')));
  });

  it("repro.sh runs a step, and aims at etcd's leader", async () => {
    const dir = extractReleasedData('25f0910b', 'etcd');

    const output = await replayCheck(dir, 'step');

    expect(output.code, output.stderr).toBe(0);
    expect(readDistinctFaults(join(dir, 'replay'))).toEqual(readDistinctFaults(join(dir, 'step')));
    const marks = readMarks(join(dir, 'replay'));
    const pausedAt = marks.find(({ text }) => text.startsWith('pause'))?.at ?? Infinity;
    const elections = marks.filter(({ kind, at }) => kind === 'election' && at > pausedAt);
    expect(elections, 'a pause of the leader causes an election').not.toEqual([]);
  });
});

testReports('1746ee59', [['etcd', 'settings', 0]]);

describe('a schedule with settings stored by release 1746ee59', () => {
  // The seed in repro.sh would choose other settings, so these can only come from the schedule.
  it('repro.sh boots the members with those settings, and injects the same faults', async () => {
    const dir = extractReleasedData('1746ee59', 'etcd');

    const [output, environments] = await Promise.all([
      replayCheck(dir, 'settings'),
      readMemberEnvironments(dir),
    ]);

    expect(output.code, output.stderr).toBe(0);
    expect(environments).toMatchObject(
      ['250', '30000', '250'].map((snapshotCount) => ({
        ETCD_SNAPSHOT_COUNT: snapshotCount,
        ETCD_SNAPSHOT_CATCHUP_ENTRIES: '2000',
        ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL: '250ms',
      })),
    );
    expect(readJson(dir, 'replay/schedule.json')).toEqual(readJson(dir, 'settings/schedule.json'));
    expect(readDistinctFaults(join(dir, 'replay'))).toEqual(
      readDistinctFaults(join(dir, 'settings')),
    );
  });
});

testReports('06fc92a1', [
  ['service', 'lost', 9],
  ['etcd', 'step', 0],
  ['compose', 'kept/ip-change', 0],
]);

const hasCompose = spawnSync('docker', ['compose', 'version']).status === 0;
if (!hasCompose)
  reportNotTested('the stored Compose clusters are not started: "docker compose" is not installed');

describe.runIf(hasCompose && canBoot('docker'))(
  'a Compose cluster stored by release 1746ee59',
  { timeout: 300_000 },
  () => {
    useNodeImage();

    it('is listed, keeps its data through a start and an edit, and is removed', async () => {
      const { home, project, corral, restoreNodes, runInContainer } =
        await extractComposeCluster('1746ee59');
      const printFiles = 'for file; do read -r line <$file; echo $line; done';
      const read = (node: string, files: string) =>
        runInContainer(node, `set ${files}; ${printFiles}`);
      const expectData = async (): Promise<void> => {
        expect(await read('db', '/var/db/kept /var/db/initial /run/secrets/password')).toBe(
          'in a named volume\nfrom the image\nnot a real password\n',
        );
        // That release made two copies of overlapping bind mounts, where a new cluster has one.
        expect(
          await read('web', '/var/db/kept /site/uploads/kept /uploads/kept /etc/web.conf'),
        ).toBe('in the volume of the image\nin the outer mount\nin the inner mount\nworkers=2\n');
      };
      expect(await corral('list')).toMatch(/^kept .*stopped/m);
      await restoreNodes(['db', 'web']);

      await corral('start', 'kept');

      expect(await corral('status', 'kept')).toContain('1 healthy, 1 completed, 1 running');
      await expectData();

      await corral('stop', 'kept');
      const file = join(project, 'compose.yaml');
      const edit = 'init: true\n  working_dir: /srv';
      writeFileSync(file, readFileSync(file, 'utf8').replace('init: true', edit));
      await corral('up', 'kept', '--no-pull');

      expect(await read('web', 'greeting')).toBe('from the lower layer\n');
      await expectData();

      await corral('down', 'kept');

      expect(listDockerResources(home)).toEqual([]);
      expect(await corral('list')).not.toContain('kept');
    });
  },
);

describe.runIf(hasCompose && canBoot('docker'))(
  'a Compose cluster with a shared volume stored by release 0968e5dd',
  { timeout: 300_000 },
  () => {
    useNodeImage();

    it('matches its file, keeps and shares the volume, and is removed', async () => {
      const { home, corral, restoreNodes, restoreVolume, runInContainer } =
        await extractComposeCluster('0968e5dd');
      await restoreNodes([]);
      restoreVolume('data-shared', 'shared.tar');

      await corral('up', 'kept', '--no-pull');
      await runInContainer('db', 'echo written later >/var/db/new');

      const script =
        'for file in kept initial new; do read -r line </var/db/$file; echo $line; done';
      expect(await runInContainer('web', script)).toBe(
        'in a shared volume\nchanged by db\nwritten later\n',
      );
      await expect(corral('fault', 'power-loss', 'db', '-n', 'kept')).rejects.toThrow(
        /misses the files in \/var\/db .*an older release/,
      );

      await corral('down', 'kept');

      expect(listDockerResources(home)).toEqual([]);
    });
  },
);

describe.runIf(hasCompose && canBoot('docker'))(
  'a Compose project stored by release 06fc92a1',
  { timeout: 300_000 },
  () => {
    useNodeImage();

    it('gets its data from the volumes, and drops unsynced writes to a shared one in a power loss', async () => {
      const { home, corral, restoreNodes, restoreVolumes, runInContainer } =
        await extractComposeCluster('06fc92a1');
      const read = (node: string, files: string) =>
        runInContainer(node, `for file in ${files}; do read -r line <$file; echo $line; done`);
      const printLines = 'while read -r line; do echo $line; done </var/db/kept';
      await restoreNodes([]);
      restoreVolumes();
      // `docker system prune` leaves only the volumes of a stopped cluster.
      docker('rm', ...docker('ps', '-aq', '--filter', `label=io.corral.home=${home}`).split('\n'));

      // `corral up` would reject the moved project, because a shared directory is named after its path.
      await corral('start', 'kept');

      expect(await corral('etcdctl', '-n', 'kept', 'get', '/kept')).toBe('in a state volume\n');
      expect(await read('db', '/own/kept /srv/kept')).toBe(
        'in a volume of one service\nin the layer of the container\n',
      );
      expect(await read('web', '/var/db/kept /var/db/initial /site/kept /site/index')).toBe(
        'in a shared volume\nchanged by db\nin a shared directory\nfrom the host\n',
      );

      await runInContainer('db', 'echo unsynced >>/var/db/kept');
      expect(await runInContainer('web', printLines)).toBe('in a shared volume\nunsynced\n');
      await corral('fault', 'power-loss', 'db', '-n', 'kept');
      await corral('fault', 'heal', '--all', '-n', 'kept');
      await corral('start', 'kept');

      expect(await runInContainer('web', printLines)).toBe('in a shared volume\n');

      await corral('down', 'kept');

      expect(listDockerResources(home)).toEqual([]);
    });

    it("repro.sh of a check with a probe changes the service's address", async () => {
      const { project } = await extractComposeCluster('06fc92a1');

      const output = await replayCheck(project, 'ip-change');

      const { faults, probes, recovered } = readRecordedVerdict('06fc92a1', 'kept/ip-change');
      expect(output, output.stderr).toMatchObject({
        code: 0,
        verdict: { faults, probes, recovered },
      });
      expect(readFaults(join(project, 'replay'))).toEqual(readFaults(join(project, 'ip-change')));
    });
  },
);
