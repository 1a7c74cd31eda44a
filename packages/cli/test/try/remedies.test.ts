import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { adaptRemedies } from '../../src/render/remedies.js';
import { createTempHome, runInProcess } from '../run-cli.js';

it.each([
  [{ port: ['4001'], tls: true }, "--port 4001 --tls --repeat 20 -- pytest -k 'a $& b'"],
  [
    { kubernetes: true, controllers: true, list: 'ls' },
    '--kubernetes --controllers --repeat 20 -- COMMAND',
  ],
])('adds the flags %j to a suggested baseline run', (flags, expected) => {
  const error = new ClusterError('E_FAILED', 'failed', {
    remedies: [{ kind: 'rerun', text: 'run it', prefix: 'first: ', extraArgs: ['--repeat 20'] }],
  });

  const adapted = adaptRemedies(error, { name: 'try', flags, command: ['pytest', '-k', 'a $& b'] });

  expect(adapted).toHaveProperty('remedies', [`first: corral run ${expected}`]);
});

it.each([
  [
    ['--store', 'etcd', '--env', 'A={urls}'],
    "PATH=/PATH/TO/ETCD:$PATH corral run --store etcd --runtime process --env 'A={urls}' -- ./test  # uses",
  ],
  [
    ['--set', 'max-txn-op=1 --port 2'],
    "corral run --set 'max-txn-ops=1 --port 2' --runtime process -- ./test\n",
  ],
  [
    ['--config', 'a.yaml', '--set', 'max-txn-op=1'],
    'corral run --config a.yaml --set max-txn-ops=1 -- ./test\n',
  ],
  [
    ['--runtime', 'docker'],
    process.platform === 'linux' ? '  --runtime process  # does not' : 'without --runtime docker',
  ],
  [['--set', 'cert-file=a.pem'], 'use --tls-cert FILE --tls-key FILE instead'],
  [['--set', 'name=a'], 'omit it'],
])('words the remedy for %j as options of corral run', async (args, expected) => {
  const home = createTempHome(onTestFinished);
  writeFileSync(join(home, 'a.yaml'), 'preset: dev\nruntime: process\ncentral: 1\nworkers: 0');
  const environment = { PATH: home, DOCKER_HOST: `unix://${home}/none` };

  const { stderr } = await runInProcess(['run', ...args, '--', './test'], { home, environment });

  expect(stderr).toContain(expected);
});
