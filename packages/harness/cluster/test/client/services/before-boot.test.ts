// Tests what a check finds out about its probes and its recovery command before the cluster boots.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseProbe } from '@corral/check/service';
import { describe, expect, it } from 'vitest';
import { withProbedPorts } from '../../../src/client/services/probe-ports.js';
import { requireRecoveryScript } from '../../../src/client/services/recovery-command.js';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { createTempDir } from '../../support/temp-dir.js';

describe('the host of a probe', () => {
  const workers = [
    ['db', 'db'],
    ['Web-1', 'Web'],
    ['Web-2', 'Web'],
  ].map(([name, service]) => ({ name, container: { service } }));
  const compose = {
    composeProject: { workers },
    publish: ['w2=8000:80'],
  } as unknown as ClusterSpec;
  const units = {
    workers: 1,
    cloudConfigs: { worker: { text: '- name: shop.service' } },
  } as unknown as ClusterSpec;
  const publish = (spec: ClusterSpec, ...urls: string[]) =>
    withProbedPorts(spec, urls.map(parseProbe)).publish;

  it('gets its port published once on each replica', () => {
    expect(publish(compose, 'http://Web/a', 'http://Web/b', 'http://web-1:443')).toEqual([
      'w2=8000:80',
      'w3=80',
      'w2=443',
    ]);
  });

  it('may be a node or a unit of a cluster file', () => {
    expect(publish(units, 'http://w1', 'http://n1', 'http://shop')).toBeUndefined();
  });

  it.for([compose, units])('is rejected if the cluster cannot have it', (spec) => {
    expect(() => publish(spec, 'http://example.test/')).toThrow('cannot probe "example.test"');
  });
});

it.for([
  ['./missing.sh now', './missing.sh does not exist'],
  ['bash missing.sh', 'missing.sh does not exist'],
  ['./plain.sh', './plain.sh is not executable'],
  ['ready.sh', 'ready.sh is not on PATH'],
  ...[
    './ready.sh; true',
    'sh plain.sh',
    'sh -c true',
    'cd x && ./missing.sh',
    'A=1 ./x',
    '"$X"/y',
    'if true; then :; fi',
  ].map((command) => [command, undefined] as const),
] as const)('the problem of the recovery command %s is: %s', ([command, problem]) => {
  const cwd = createTempDir();
  writeFileSync(join(cwd, 'plain.sh'), '', { mode: 0o644 });
  writeFileSync(join(cwd, 'ready.sh'), '', { mode: 0o755 });

  const check = () =>
    requireRecoveryScript({ command, cwd, environment: { PATH: '/usr/bin:/bin' } });

  if (problem === undefined) expect(check).not.toThrow();
  else expect(check).toThrow(problem);
});
