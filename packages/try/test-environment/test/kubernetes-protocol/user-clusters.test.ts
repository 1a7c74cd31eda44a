import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { listUserClusters } from '../../src/protocols/kubernetes/user-clusters.js';
import { createTempHome } from '../temp-home.js';

const home = createTempHome(afterAll);

it('lists the servers in ~/.kube/config and KUBECONFIG, and skips unusable files', async () => {
  const servers = ['https://127.0.0.2', '127.0.0.3:6443', 'http://[::ffff:127.0.0.4]/k8s', ''];
  const clusters = servers.map((server) => ({ cluster: { server } }));
  mkdirSync(join(home, '.kube'));
  writeFileSync(join(home, '.kube/config'), 'clusters:\n- cluster:\n    server: https://[::1]:1\n');
  writeFileSync(join(home, 'other'), JSON.stringify({ clusters }));
  writeFileSync(join(home, 'invalid'), 'clusters: [');
  const environment = { HOME: home, KUBECONFIG: 'missing:invalid:other' };

  expect(await listUserClusters({ environment, folder: home })).toMatchObject([
    { host: '::1', port: 1 },
    { host: '127.0.0.2', port: 443 },
    { host: '127.0.0.3', port: 6443 },
    { host: '127.0.0.4', port: 80 },
  ]);
});
