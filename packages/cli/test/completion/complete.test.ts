// Tests the candidates that `corral __complete` gives the shells.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';
import { writeStoppedCluster } from '../stopped-cluster.js';

const home = createTempHome(afterAll);
writeStoppedCluster(home, 'one', 'n1');
writeStoppedCluster(home, 'two', 'n2');
const damagedDir = writeStoppedCluster(home, 'damaged');
writeFileSync(join(damagedDir, 'maker'), '1\n');
writeFileSync(join(damagedDir, 'plan.json'), '{');

async function complete(line: string, options = {}): Promise<string> {
  const { stdout } = await runInProcess(['__complete', `corral ${line}`], { home, ...options });
  return (stdout.match(/^\S+/gm) ?? []).join(' ');
}

it.each([
  ['sta', 'status start'],
  ['node ins', 'inspect'],
  ['help node ins', 'inspect'],
  ['log --ex', '--export'],
  ['check run --pass', ''],
  ['completion ', 'bash zsh fish'],
  ['down ', 'damaged one two'],
  ['down one ', ''],
  ['-n t', 'two'],
  ['status --name=t', '--name=two'],
  ['up --preset p', 'plain production'],
  ['run --store=', '--store=corral --store=etcd'],
  ['check run --runtime ', 'auto process docker'],
  ['ls -o j', 'json'],
  ['shell n', 'n1 n2'],
  ['-n two shell ', 'n2 leader follower worker any'],
  ['node remove --name=one n', 'n1'],
  ['logs t', 'two'],
  ['logs two n', 'n2'],
  ['fault kill leader,n', 'leader,n1 leader,n2'],
  ['run --fault "kill leader" --rep', '--repeat'],
  ['logs --export ', ''],
  ['image build n', ''],
  ['exec n1 ls --', ''],
  ['try -- --', ''],
  ['unknown ', ''],
])('completes "corral %s" with "%s"', async (line, candidates) => {
  expect(await complete(line)).toBe(candidates);
});

it('offers the nodes of the cluster in CORRAL_NAME', async () => {
  expect(await complete('shell n', { environment: { CORRAL_NAME: 'two' } })).toBe('n2');
});

it('does not create the state directory', async () => {
  const parent = createTempHome(onTestFinished);

  expect(await complete('logs l', { home: join(parent, 'state') })).toBe('leader');
  expect(readdirSync(parent)).toEqual([]);
});
