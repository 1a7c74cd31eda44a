// Tests that the current version opens the data of every release, without losing any of it. It leaves out the
// cases of released-data.gate.test.ts, so the two files never start the same stored cluster.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  testBothApis,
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
  readRecordedVerdict,
  replayCheck,
  runInProject,
} from './support/released-checks.js';
import {
  bootClusterFile,
  corpusDir,
  createCorralRunner,
  extractReleasedData,
} from './support/released-data.js';

const acceptsAllMembers = /^201 .*\n201 .*\n201 .*$/;
const rejectsMember = /^500 .*(not enough started members|unhealthy cluster)/m;
/** The releases whose archives have data of both APIs. Add each new archive with such data here. */
const releases = [
  { name: 'd0acffe8', lease: '4a4d1f76f7cae856', memberAddResponses: acceptsAllMembers },
  { name: '745b3ee7', lease: '614e338d30af33ad', memberAddResponses: acceptsAllMembers },
  { name: 'f94488f1', lease: '3a1fa5a19c41fe10', memberAddResponses: rejectsMember },
  { name: 'fcbbe3ce', lease: '07ac0ab29bbc357d', memberAddResponses: rejectsMember },
  { name: 'b3d9be71', lease: '2a3aa27e7790fcd4', memberAddResponses: rejectsMember },
  { name: '24f4c606', lease: '23f4027211383247', memberAddResponses: rejectsMember },
  { name: '02bd135a', lease: '04ffbdb998632554', memberAddResponses: rejectsMember },
  { name: '3ea2a4fa', lease: '50af0742270e232f', memberAddResponses: rejectsMember },
];

it('covers every archive in the corpus', () => {
  const names = [
    '697853d',
    '1d3751a6',
    '25f0910b',
    '1746ee59',
    '0968e5dd',
    '06fc92a1',
    ...releases.map(({ name }) => name),
  ];
  const archives = readdirSync(corpusDir).filter((file) => file.endsWith('.tar.gz'));

  expect(archives.sort()).toEqual(names.map((name) => `${name}.tar.gz`).sort());
});

testV2Data('1d3751a6');
testV2OnlyCluster('1d3751a6');
for (const { name, lease, memberAddResponses } of releases) {
  testV2Data(name);
  testV3Data(name, lease);
  testBothApis(name, memberAddResponses);
}

describe('cluster files accepted by release 24f4c606', () => {
  it('a single value stands for a list, and an empty one for the default', async () => {
    const { plan, dir, ports } = await bootClusterFile(
      'single-values.yaml',
      '--runtime',
      'process',
    );

    expect(plan).toMatchObject({
      nodes: [{ cloudConfig: { file: 'built-in central.yaml' } }],
      ports: [ports[0]],
      mount: [{ source: dir, path: '/opt/all' }],
      publishedPorts: [{ node: 'n1', port: 8000, hostPort: ports[1] }],
    });
  });

  // This error follows the syntax checks, and needs neither Docker nor the images.
  it.each(['image-all.yaml', 'image-role.yaml', 'image-node.yaml'])(
    '%s is rejected only because of process nodes',
    async (file) => {
      await expect(
        bootClusterFile(file, '--runtime', 'process', '--store', 'corral'),
      ).rejects.toMatchObject({
        stdout: expect.stringContaining('this needs container nodes') as string,
      });
    },
  );
});

describe('generated schedules stored by release 3ea2a4fa', { timeout: 600_000 }, () => {
  it.each([
    ['register', 'register', 0],
    ['shrunk', 'shrunk/smallest', 9],
  ])(
    '%s/repro.sh injects the faults of %s, with the same result',
    async (name, replayedDir, code) => {
      const dir = extractService('3ea2a4fa');

      const output = await replayCheck(dir, name);

      expect(output.code, output.stderr).toBe(code);
      expect(readFaults(join(dir, 'replay'))).toEqual(readFaults(join(dir, replayedDir)));
    },
  );
});

testReports('25f0910b', [
  ['service', 'roles', 0],
  ['service', 'every-wait', 0],
  ['service', 'situations', 0],
  ['service', 'recovered', 0],
  ['etcd', 'default', 0],
  ['etcd', 'every-kind', 0],
  ['etcd', 'nemesis', 0],
]);

describe('service checks stored by release 25f0910b', { timeout: 600_000 }, () => {
  it.each(['every-wait', 'situations'])(
    '%s/repro.sh injects the same faults, and creates the same situations',
    async (name) => {
      const dir = extractService('25f0910b');

      const output = await replayCheck(dir, name);

      const { situations } = readRecordedVerdict('25f0910b', name);
      expect(output, output.stderr).toMatchObject({ code: 0, verdict: { situations } });
      // A round that misses its situation is repeated.
      const listFaults = (results: string) => [...new Set(readFaults(join(dir, results)))];
      expect(listFaults('replay')).toEqual(listFaults(name));
    },
  );

  it('repro.sh finds the same loss in the same round of a reduced schedule', async () => {
    const dir = extractService('25f0910b');

    const output = await replayCheck(dir, 'lost');

    expect(output, output.stderr).toMatchObject({
      code: 9,
      verdict: {
        anomalies: 'lost',
        failedRound: expect.stringMatching(/^round 1 \(replaced-primary\): kill w2 /) as string,
      },
    });
    expect(readFaults(join(dir, 'replay'))).toEqual(readFaults(join(dir, 'lost/smallest')));
  });

  it('repro.sh runs the recovery command', async () => {
    const dir = extractService('25f0910b');

    const output = await replayCheck(dir, 'recovered');

    const { manualRecoveries } = readRecordedVerdict('25f0910b', 'recovered');
    expect(output, output.stderr).toMatchObject({ code: 0, verdict: { manualRecoveries } });
  });
});

describe('checks of etcd stored by release 25f0910b', { timeout: 300_000 }, () => {
  it('repro.sh runs every step and situation of the default check', async () => {
    const dir = extractReleasedData('25f0910b', 'etcd');

    const output = await replayCheck(dir, 'default');

    expect(output.code, output.stderr).toBe(0);
    expect(readDistinctFaults(join(dir, 'replay'))).toEqual(
      readDistinctFaults(join(dir, 'default')),
    );
    // A compaction is not a fault, so only the report names that step.
    expect(output.verdict).toHaveProperty('faults', expect.stringContaining('compaction'));
  });

  it('repro.sh injects the same faults with their parameters', async () => {
    const dir = extractReleasedData('25f0910b', 'etcd');

    const output = await replayCheck(dir, 'every-kind');

    expect(output.code, output.stderr).toBe(0);
    expect(readFaults(join(dir, 'replay'))).toEqual(readFaults(join(dir, 'every-kind')));
  });

  it('repro.sh aims the nemesis command at the same roles', async () => {
    const dir = extractReleasedData('25f0910b', 'etcd');
    const corral = (...args: string[]) => runInProject(dir, 'corral', ...args);
    const { verdict: status } = await corral(
      'up',
      'external',
      '--runtime',
      'process',
      '--workers',
      '0',
    );
    onTestFinished(async () => {
      await corral('down', 'external');
    });
    // The script has the endpoints of the recorded cluster.
    const { nodes } = status as {
      readonly nodes: readonly { readonly clientUrls: readonly string[] }[];
    };
    const endpoints = nodes.map(({ clientUrls: [url] }) => url).join(',');
    const script = join(dir, 'nemesis/repro.sh');
    writeFileSync(script, readFileSync(script, 'utf8').replace(/(?<=--endpoints )\S+/, endpoints));

    const output = await replayCheck(dir, 'nemesis');

    expect(output.code, output.stderr).toBe(0);
    expect(readFaults(join(dir, 'replay'))).toEqual(readFaults(join(dir, 'nemesis')));
  });
});

describe("a cluster with fleet's claims stored by release 25f0910b", () => {
  it('runs its fleet unit on the machine that has claimed it, and can release that claim', async () => {
    const corral = await createCorralRunner(extractReleasedData('25f0910b', 'fleet'), 'kept');
    const machine = '13b519632fa47ccdbc0afe6b823ed5fb';
    const readClaim = () =>
      corral('etcdctl', '-n', 'kept', 'get', `/_coreos.com/fleet/claims/${machine}`);

    await corral('start', 'kept');

    await expect
      .poll(() => corral('fleetctl', '-n', 'kept', 'list-units', '--full'), { timeout: 60_000 })
      .toMatch(new RegExp(`kept\\.service\\s+${machine}.*running`));
    expect(await readClaim()).toBe('kept.service\n');
    await corral('fleetctl', '-n', 'kept', 'destroy', 'kept.service');
    await expect.poll(readClaim, { timeout: 30_000 }).toBe('\n');
  });
});

testReports('1746ee59', [['etcd', 'default', 0]]);

describe('the default check stored by release 1746ee59', { timeout: 300_000 }, () => {
  it('repro.sh injects the same faults with the same settings', async () => {
    const dir = extractReleasedData('1746ee59', 'etcd');

    const output = await replayCheck(dir, 'default');

    expect(output.code, output.stderr).toBe(0);
    expect(readJson(dir, 'replay/schedule.json')).toEqual(readJson(dir, 'default/schedule.json'));
    expect(readDistinctFaults(join(dir, 'replay'))).toEqual(
      readDistinctFaults(join(dir, 'default')),
    );
  });
});
