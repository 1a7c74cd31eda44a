import { ClusterError, uncheckedRemedy } from '@corral/kit';
import { expect, it } from 'vitest';
import { adaptFaultAdvice, adaptRemedies } from '../../src/render/remedies.js';
import type { CommandLine } from '../../src/render/remedies.js';

const command = ['pytest', '-k', 'a $& b'];

function adapt(remedy: string, flags: CommandLine['flags'], message = 'failed'): unknown {
  const error = new ClusterError('E_FAILED', message, { remedies: [uncheckedRemedy(remedy)] });
  return (adaptRemedies(error, { name: 'try', flags, command }) as ClusterError).remedies[0];
}

it.each([
  [
    'first: corral run --repeat 20 -- COMMAND',
    { port: ['4001'], tls: true },
    "first: corral run --port 4001 --tls --repeat 20 -- pytest -k 'a $& b'",
  ],
  [
    'first: corral run --kubernetes -- COMMAND',
    { kubernetes: true, controllers: true, list: 'ls' },
    'first: corral run --kubernetes --controllers -- COMMAND',
  ],
  [
    'PATH=/ETCD:$PATH corral up try-0a1b2c --store etcd --runtime process --workers 0  # why',
    { store: 'etcd', env: ['A={urls}'] },
    "PATH=/ETCD:$PATH corral try --store etcd --runtime process --env 'A={urls}' -- pytest -k 'a $& b'  # why",
  ],
  ['corral up --runtime process  # why', { runtime: 'docker' }, '--runtime process  # why'],
])('adapts the remedy "%s" to the command line', (remedy, flags, expected) => {
  expect(adapt(remedy, flags)).toBe(expected);
});

it.each([
  ['--set cert-file=a.pem: different', 'use --tls-cert FILE --tls-key FILE instead'],
  ['--set name=a: different', 'omit it'],
])('does not advise a cloud-config for "%s"', (message, expected) => {
  expect(adapt('set it in a cloud-config', {}, message)).toContain(expected);
});

it('turns the advice of corral fault into options of corral run', () => {
  const text =
    'such as: corral fault partition n1 / n2 -n run-0a1b2c\nfix corral up OTHER-NAME --runtime process\n';
  expect(adaptFaultAdvice(text)).toBe(
    "such as: --fault 'partition n1 / n2'\nfix --runtime process\n",
  );
});
