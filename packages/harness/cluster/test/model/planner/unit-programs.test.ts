import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { defaultCloudConfigs } from '../../../src/model/plan/presets.js';
import { findUserProgramUnit, runsUserProgram } from '../../../src/model/planner/unit-programs.js';
import { testPlan } from '../../support/plan.js';

function findUnit(text: string): string | undefined {
  const plan = testPlan();
  return findUserProgramUnit(plan, { ...plan.nodes[0]!, cloudConfig: { file: 'a.yaml', text } });
}

it('finds no program of the user in the presets, the article and the flannel example', () => {
  const examples = ['article/central', 'article/worker', 'article/core-01', 'flannel/node'].map(
    (name) =>
      readFileSync(new URL(`../../../../../../examples/${name}.yaml`, import.meta.url), 'utf8'),
  );
  const presets = Object.values(defaultCloudConfigs).flatMap(({ central, worker }) => [
    central,
    worker,
  ]);

  expect([...examples, ...presets].flatMap((text) => findUnit(text) ?? [])).toEqual([]);
});

const content = '[Service]\nExecStop=-/usr/bin/curl localhost:2379\n';

it.each([
  ['a.service', { coreos: { units: [{ name: 'a.service', content }] } }],
  [
    'fleet.service',
    { coreos: { units: [{ name: 'fleet.service', drop_ins: [{ name: 'a.conf', content }] }] } },
  ],
  ['b.service', { write_files: [{ path: '/etc/systemd/system/b.service', content }] }],
  [
    'c.service',
    {
      write_files: [
        {
          path: '/run/systemd/system/c.service.d/a.conf',
          content: btoa(content),
          encoding: 'base64',
        },
      ],
    },
  ],
  [undefined, { coreos: { units: [{ name: 'a.service', content, mask: true }] } }],
  [undefined, { write_files: [{ path: '/opt/a.service', content }] }],
])('finds %s in %j', (unit, config) => {
  expect(findUnit(`#cloud-config\n${JSON.stringify(config)}`)).toBe(unit);
});

it.each([
  ['/usr/bin/etcdctl rm /a', 'redirect', false],
  ['/usr/bin/etcdctl rm /a', undefined, true],
  ['/usr/bin/etcdctl exec-watch /a -- curl', 'redirect', true],
  ['/usr/bin/etcdctl ls ; /usr/bin/curl', 'redirect', true],
  ['/opt/bin/etcdctl rm /a', 'redirect', true],
  ['/usr/bin/etcd2', undefined, false],
] as const)('runsUserProgram of `%s` in the mode %s is %s', (line, outsideEtcd, expected) => {
  expect(runsUserProgram({ ...(outsideEtcd && { outsideEtcd }) }, line.split(' '))).toBe(expected);
});
