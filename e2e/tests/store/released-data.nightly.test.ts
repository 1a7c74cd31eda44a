// Tests that the current version opens the data of every release, without losing any of it. It leaves out the
// cases of released-data.gate.test.ts, so the two files never start the same stored cluster.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  testBothApis,
  testV2Data,
  testV2OnlyCluster,
  testV3Data,
} from './support/released-cases.js';
import { extractService, readFaults, replayCheck } from './support/released-checks.js';
import { bootClusterFile, corpusDir } from './support/released-data.js';

const acceptsAllMembers = /^201 .*\n201 .*\n201 .*$/;
const rejectsMember = /^500 .*(not enough started members|unhealthy cluster)/m;
/** The releases whose archives have data of both APIs. Add each new release here. */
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
  const names = ['697853d', '1d3751a6', ...releases.map(({ name }) => name)];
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

describe('generated schedules stored by release 3ea2a4fa', () => {
  it.each([
    ['register', 'register', 0],
    ['shrunk', 'shrunk/smallest', 9],
  ])(
    '%s/repro.sh injects the faults of %s, with the same result',
    async (name, replayedDir, code) => {
      const dir = extractService();

      const output = await replayCheck(dir, name);

      expect(output.code, output.stderr).toBe(code);
      expect(readFaults(join(dir, 'replay'))).toEqual(readFaults(join(dir, replayedDir)));
    },
  );
});
