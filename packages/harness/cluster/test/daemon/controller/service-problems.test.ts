import { expect, it } from 'vitest';
import type { NodeUnitInfo } from '../../../src/model/runtime/runtime.js';
import { findServiceProblems } from '../../../src/daemon/controller/service-problems.js';
import { singleMemberConfig, testPlan } from '../../support/plan.js';

const start = (unit: string, command = 'start'): string =>
  `  units:\n    - name: ${unit}.service\n      command: ${command}\n`;
const strategy = (name: string): string => `  update:\n    reboot-strategy: "${name}"\n`;
const fleet = (state: string, reason?: string): NodeUnitInfo => ({
  name: 'fleet.service',
  state,
  reason,
});

function judge(
  yaml: string,
  unit?: NodeUnitInfo,
  cluster: Partial<Parameters<typeof findServiceProblems>[0]> = {},
): readonly string[] {
  const plan = testPlan({ cloudConfigs: { central: singleMemberConfig(yaml) } });
  const units = [{ name: 'etcd2.service', state: 'active' }, ...(unit ? [unit] : [])];
  return findServiceProblems({ ...plan, ...cluster }, plan.nodes[0]!, units).map(
    ({ service, cause, isLimit, mayBeTransient }) =>
      `${isLimit ? 'limit' : mayBeTransient ? 'transient' : 'problem'}: ${service} ${cause}`,
  );
}

it.each([
  [fleet('inactive'), 'problem: fleet.service is stopped'],
  [undefined, 'problem: fleet.service is stopped'],
  [fleet('skipped', 'it is masked'), 'problem: fleet.service is stopped'],
  [fleet('failed', 'exited with 1'), 'problem: fleet.service failed: exited with 1'],
  [fleet('activating'), 'transient: fleet.service has not finished starting'],
  [fleet('active', 'cannot use etcd: 110'), 'transient: fleet.service cannot use etcd: 110'],
  [fleet('skipped', 'no namespaces'), 'limit: fleet.service cannot run: no namespaces'],
])('judges %j, which the cloud-config starts', (unit, expected) => {
  expect(judge(start('fleet'), unit)).toEqual([expected]);
});

it.each([
  ['a status text that names no problem', start('fleet'), fleet('active', 'serving')],
  ['a service that the cloud-config stops', start('fleet', 'stop'), fleet('inactive')],
  ['a service that was started and stopped by hand', '', fleet('inactive')],
  ['locksmithd with the strategy "off"', start('locksmithd') + strategy('off'), undefined],
  ["a user's own unit", start('web'), { name: 'web.service', state: 'failed' }],
])('accepts %s', (_title, yaml, unit) => {
  expect(judge(yaml, unit)).toEqual([]);
});

it('expects the locksmithd that a reboot strategy starts', () => {
  expect(judge(strategy('etcd-lock'))).toEqual(['problem: locksmithd.service is stopped']);
});

it('counts a failed Docker daemon as a limit only on process nodes', () => {
  const unit = { name: 'docker.service', state: 'failed', reason: 'x' };

  expect(judge(start('docker'), unit)[0]).toMatch(/^limit: /);
  expect(judge(start('docker'), unit, { runtime: 'docker' })[0]).toMatch(/^problem: /);
});

it.each([
  ['3.5.30', /^transient: /],
  ['3.6.1', /^limit: fleet.service cannot work: etcd 3.6.1 does not serve the v2 API/],
])('judges a fleet that cannot use etcd %s', (version, expected) => {
  const unit = fleet('active', 'cannot use etcd: 404');

  expect(judge(start('fleet'), unit, { etcd: { file: '/etcd', version } })[0]).toMatch(expected);
});
