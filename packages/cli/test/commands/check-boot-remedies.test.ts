// Tests that the errors of a check's boot advise only what `corral check run` can do.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterSpec } from '@corral/cluster';
import { listUpOptions } from '@corral/cluster';
import { ClusterError, advise } from '@corral/kit';
import type { BootCommand, Remedy, Suggestion } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { adaptBootRemedies } from '../../src/commands/check/boot-remedies.js';
import { createTempHome, runInProcess } from '../run-cli.js';

const spec = {
  name: 'check',
  runtime: 'process',
  central: 3,
  workers: 1,
  cloudConfigs: {},
  store: 'etcd',
} as ClusterSpec;

function suggest(changes: Partial<ClusterSpec>, additions: Partial<BootCommand> = {}): Suggestion {
  const options = listUpOptions({ ...spec, ...changes });
  return {
    kind: 'boot',
    text: 'corral up check',
    name: 'check',
    options,
    extraArgs: [],
    ...additions,
  };
}

it.for<[Remedy | Suggestion, string | undefined, (string | undefined)?]>([
  ['corral gc', 'corral gc', 'corral gc'],
  ['corral up OTHER-NAME --runtime docker', 'add --runtime docker', 'add --runtime docker'],
  ['stop the cluster, and run corral up again', undefined],
  ['--ignore-unknown turns it into a warning', undefined],
  ['omit --from', undefined],
  [
    'use a newer kernel, or omit --disk',
    'use a newer kernel, or omit "disk" (in the cluster file)',
  ],
  [advise('corral up --publish 1', 'free the port'), 'free the port', 'free the port'],
  [suggest({ runtime: 'docker' }), 'use --runtime docker', 'use --runtime docker'],
  [suggest({ store: undefined }), 'omit --store', 'omit --store'],
  [suggest({ workers: 5 }), 'set "workers" to 5 in the cluster file'],
  [suggest({}, { prefix: 'CORRAL_HOME=X ' }), 'set CORRAL_HOME=X', 'set CORRAL_HOME=X'],
  [suggest({}, { extraArgs: ['--keep-on-failure'] }), undefined],
])('adapts remedy %# with and without a cluster file', ([remedy, withFile, withoutFile]) => {
  const error = new ClusterError('E_FAILED', 'no boot', { remedies: [remedy] });

  const adapted = [true, false].map(
    (hasFile) => (adaptBootRemedies(error, { spec, hasFile }) as ClusterError).remedies[0],
  );

  expect(adapted).toEqual([withFile, withoutFile]);
});

it('advises --config for a cluster file with a writable mount', async () => {
  const home = createTempHome(onTestFinished);
  mkdirSync(join(home, 'data'));
  writeFileSync(join(home, 'corral.yaml'), 'mount: [worker=./data:/opt/data:rw]\n');

  const { stderr } = await runInProcess(['check', 'run', '--client', 'cat'], { home });

  expect(stderr).toMatch(/\n +fix +add --config corral.yaml /);
});
