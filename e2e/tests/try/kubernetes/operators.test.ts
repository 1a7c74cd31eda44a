// Tests `corral run` and `corral try` with real API servers: one that envtest starts, and one that
// stays up across runs.
import { spawnSync } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import {
  runCorral,
  createTempDir,
  listProcessesInDir,
  repoRoot,
} from '../../../support/kubernetes/run-corral.js';
import { findKubernetesOrReport } from '../../../support/kubernetes/find-binaries.js';

const hasKubernetes = findKubernetesOrReport({ hasControllers: false }) !== undefined;
const runArgs = ['run', '--kubernetes', '--central', '1'];

const isolate = ['unshare', '-n', 'sh', '-c', 'ip link set lo up && exec "$@"', '-'];
const canIsolate = spawnSync('unshare', [...isolate.slice(1), 'true']).status === 0;
if (!canIsolate) reportNotTested('envtest without a default route: it needs a network namespace');

describe.runIf(hasKubernetes)('corral with a Kubernetes API server', () => {
  it("routes envtest's requests through the fault proxy and preserves user identities, even without a default route", async () => {
    const dir = createTempDir();
    const envtest = join(repoRoot, 'e2e/corpus/kubernetes/envtest.js');
    const args = [...runArgs, '--', 'node', envtest];

    const { code, stdout, stderr } = await runCorral(dir, args, canIsolate ? isolate : []);

    expect(code, stderr).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({
      hasHelp: true,
      username: 'ann',
      groups: ['cooks', 'guests', 'system:authenticated'],
      // The statuses of four create requests: one hit by the `fail-next` fault, one accepted, one
      // from a user without permissions, and one from an anonymous user.
      created: [503, 201, 403, 403],
      isInCluster: true,
      codes: [0, expect.anything()],
    });
    await expect.poll(() => listProcessesInDir(dir)).toEqual([]);
  });

  it('finds the stale cache bug in the operator example', async () => {
    const dir = createTempDir();
    cpSync(join(repoRoot, 'examples/operator/node'), dir, { recursive: true });
    writeFileSync(join(dir, 'package.json'), '{ "type": "module" }');
    const faultId = 'create job in default#1=stale-cache';

    const { code, stdout } = await runCorral(dir, [
      'try',
      '--kubernetes',
      '--only',
      faultId,
      '--',
      'node',
      'backups.test.js',
    ]);

    expect(stdout).toContain("The operator's cache was stale");
    expect(stdout).toContain(`corral try --only '${faultId}' --kubernetes -- node backups.test.js`);
    expect(code).toBe(9);
  });
});

it.each([
  [['run', '--controllers'], 'requires --kubernetes'],
  [['try', '--kubernetes', '--tls'], 'always uses TLS'],
  [['try', '--operator', 'shop'], 'requires --kubernetes'],
  [['try', '--kubernetes', '--only', 'a#1=no-leader'], 'stale-cache'],
])('`corral` rejects the arguments %j as a usage error', async (args, expectedError) => {
  const { code, stderr } = await runCorral(createTempDir(), [...args, '--', 'true']);

  expect(stderr).toContain(expectedError);
  expect(code).toBe(2);
});
