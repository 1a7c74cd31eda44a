import assert from 'node:assert/strict';
import test from 'node:test';
import { start } from './databases.js';
import { connect, eventually } from './kubernetes.js';

const kube = connect({ kubeconfig: process.env.CORRAL_DIRECT_KUBECONFIG });
const databases = kube.resource('v1', 'ConfigMap');
const secrets = kube.resource('v1', 'Secret');

test('a password is created and deleted with its database', async (t) => {
  const controller = connect();
  t.after(() => controller.close());
  await start(controller);

  await databases.create({ metadata: { name: 'shop', labels: { database: 'true' } } });
  await eventually(() => secrets.get('shop'));
  await databases.delete('shop');

  await eventually(() => assert.rejects(databases.get('shop'), { code: 404 }));
  await assert.rejects(secrets.get('shop'), { code: 404 });
});
