// Slow tests against a real Kubernetes API server. They cover `--controllers`, the reset between
// runs, and a complete `corral try` search.
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import {
  runCorral,
  createTempDir,
  listProcessesInDir,
  repoRoot,
} from '../../../support/kubernetes/run-corral.js';
import { findKubernetesOrReport } from '../../../support/kubernetes/find-binaries.js';

const hasKubernetes = findKubernetesOrReport({ hasControllers: true }) !== undefined;

/** This script creates objects with fixed names, so it fails if a previous run left one behind. */
const script = `
import { readFileSync } from 'node:fs';
import { KubernetesApi } from '${repoRoot}/packages/try/kubernetes/dist/control-plane/api.js';
const { clusters: [{ cluster }], users: [{ user }] } = JSON.parse(readFileSync(process.env.KUBECONFIG));
const api = new KubernetesApi({ url: cluster.server, ca: atob(cluster['certificate-authority-data']), ...user });
await api.ask('POST', '/api/v1/namespaces', { metadata: { name: 'shop', finalizers: ['example.com/never'] } });
await api.ask('DELETE', '/apis/rbac.authorization.k8s.io/v1/clusterroles/view');
await api.ask('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
  metadata: { name: 'teas.example.com' },
  spec: { group: 'example.com', scope: 'Cluster', names: { plural: 'teas', kind: 'Tea' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }] },
});
const [labels, deployments] = [{ app: 'web' }, '/apis/apps/v1/namespaces/default/deployments'];
const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'none' }] } };
const { items } = await api.ask('GET', '/api/v1/pods');
await api.ask('POST', deployments, { metadata: { name: 'web' }, spec: { replicas: 2, selector: { matchLabels: labels }, template } });
await new Promise((resolve) => api.follow(deployments, ({ object }) => object.status.availableReplicas === 2 && resolve(), new AbortController()));
const pod = '/api/v1/namespaces/default/pods/' + (await api.ask('GET', '/api/v1/pods')).items[0].metadata.name;
await api.follow('/api/v1/pods', ({ type, object }) => {
  // The pod is removed only once its node confirms the deletion.
  if (type === 'ADDED' && pod.endsWith(object.metadata.name)) void api.ask('DELETE', pod);
  if (type !== 'DELETED') return;
  console.log(items.length, 'pods before, 2 now');
  process.exit();
}, new AbortController());
`;

it.runIf(hasKubernetes)(
  '`corral run --controllers` runs pods and resets the cluster between repeated runs',
  async () => {
    const dir = createTempDir();
    writeFileSync(join(dir, 'test.mjs'), script);
    const args = ['run', '--kubernetes', '--controllers', '--central', '1', '--repeat', '2'];

    const { code, stdout, stderr } = await runCorral(dir, [...args, '--', 'node', 'test.mjs']);

    expect(stdout, stderr).toBe('0 pods before, 2 now\n'.repeat(2));
    expect(code).toBe(0);
    await expect.poll(() => listProcessesInDir(dir)).toEqual([]);
  },
);

it.runIf(hasKubernetes)(
  '`corral try` reports no findings for a correct controller that shares its client with the test',
  async () => {
    const dir = createTempDir();
    cpSync(join(repoRoot, 'examples/operator/node'), dir, { recursive: true });
    execFileSync('patch', ['-p0', '-i', 'fix.diff'], { cwd: dir });
    const testFile = join(dir, 'backups.test.js');
    writeFileSync(
      testFile,
      readFileSync(testFile, 'utf8').replace('CORRAL_DIRECT_KUBECONFIG', 'KUBECONFIG'),
    );
    writeFileSync(join(dir, 'package.json'), '{ "type": "module" }');

    const { code, stdout } = await runCorral(dir, [
      'try',
      '--kubernetes',
      '-o',
      'json',
      '--',
      'node',
      testFile,
    ]);

    expect(JSON.parse(stdout)).toMatchObject({
      findings: [],
      ofTest: expect.arrayContaining(['create configmap in default#1']) as unknown,
      // Corral relies on the log lines of a controller library to tell whether the controller or
      // the test retried a request. This controller logs no such lines.
      unattributed: expect.arrayContaining([
        expect.objectContaining({ id: 'create job in default#1=answer-lost' }),
      ]) as unknown,
    });
    expect(code).not.toBe(9);
  },
);
