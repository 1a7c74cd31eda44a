// Tests a cluster whose machines have cloud-configs of their own.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

const home = createTempHome(afterAll);
const corral = (...args: readonly string[]): Promise<RunResult> => runInProcess(args, { home });
const option = (target: string, name: string): readonly string[] => [
  '--cloud-config',
  `${target}=${join(home, name)}`,
];
const write = (name: string, body: string): void =>
  writeFileSync(join(home, name), `#cloud-config\n${body}\n`);
const memberConfig = (i: number): string => `hostname: core-${i}
coreos:
  etcd2:
    name: infra${i}
    initial-cluster: infra1=http://core-1:2380,infra2=http://core-2:2380
    listen-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://$private_ipv4:2401,http://127.0.0.1:2401
`;
const listFiles = (): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Cluster.attach(home, 'default').plan.nodes.map(({ name, cloudConfig }) => [
      name,
      cloudConfig.path?.slice(home.length + 1) ?? '',
    ]),
  );
const machineOptions = [
  ...option('n1', '1.yaml'),
  ...option('n2', '2.yaml'),
  ...option('w1', 'a=b.yaml'),
];
let booted: RunResult;

beforeAll(async () => {
  for (const i of [1, 2, 3]) write(`${i}.yaml`, memberConfig(i));
  for (const name of ['a=b', 'dropped', 'role']) write(`${name}.yaml`, `# ${name}`);
  const roleOptions = [...option('worker', 'dropped.yaml'), ...option('worker', 'role.yaml')];
  booted = await corral(
    'up',
    '--central',
    '2',
    '--workers',
    '1',
    ...machineOptions,
    ...roleOptions,
  );
});
afterAll(async () => {
  await corral('down', '--all');
});

it('boots each machine from its file, and names the file that a repeated role drops', async () => {
  expect(booted.code, booted.stderr).toBe(0);
  expect(listFiles()).toEqual({ 'core-1': '1.yaml', 'core-2': '2.yaml', w1: 'a=b.yaml' });
  expect(booted.stderr).toMatch(/dropped.yaml is not used, .* --cloud-config w1=\S+dropped.yaml/);
  expect((await corral('up', ...machineOptions)).stdout).toMatch(/^Unchanged/);
  expect((await corral('up', ...option('core-2', '2.yaml'))).stdout).toMatch(/^Unchanged/);
  expect((await corral('up', ...option('w2', 'role.yaml'))).stderr).toContain(
    `corral node add --role worker --cloud-config ${join(home, 'role.yaml')}`,
  );
});

it('adds a member with the name and ports of its file, but not with an invalid file', async () => {
  write('typo.yaml', memberConfig(3).replace('name: infra3', 'nam: infra3'));
  const rejected = await corral('node', 'add', '--role', 'central', '--cloud-config', 'typo.yaml');
  const added = await corral('node', 'add', '--role', 'central', '--cloud-config', '3.yaml');
  const members = (await corral('etcdctl', 'member', 'list')).stdout.trim().split('\n');

  expect([rejected.code, rejected.stderr]).toEqual([8, expect.stringContaining('typo.yaml:5:5')]);
  expect(added.stdout, added.stderr).toContain('added core-3');
  expect(members).toHaveLength(3);
  expect(members).toContainEqual(expect.stringMatching(/infra3.*:2401/));
});

it("gives an added worker its role's file, and keeps all files across a restart", async () => {
  const added = await corral('node', 'add');
  await corral('stop');
  const restarted = await corral('up', ...option('w2', 'dropped.yaml'));
  await corral('node', 'add');

  expect([added.code, restarted.code], added.stderr + restarted.stderr).toEqual([0, 0]);
  expect(listFiles()).toMatchObject({
    'core-3': '3.yaml',
    w1: 'a=b.yaml',
    w2: 'dropped.yaml',
    w3: 'role.yaml',
  });
});
