import assert from 'node:assert/strict';
import test from 'node:test';
import { start } from './addresses.js';
import { connect, eventually } from './kubernetes.js';

const kube = connect({ kubeconfig: process.env.CORRAL_DIRECT_KUBECONFIG });
const configMaps = kube.resource('v1', 'ConfigMap');
const services = kube.resource('v1', 'Service');

function waitForAddresses(data) {
  return eventually(async () => assert.deepEqual((await configMaps.get('addresses')).data, data));
}

test('the addresses match the existing services', async (t) => {
  await configMaps.create({ metadata: { name: 'addresses' } });
  for (const name of ['mail', 'news']) {
    const spec = { type: 'ExternalName', externalName: `${name}.example.com` };
    await services.create({ metadata: { name }, spec });
  }
  const controller = connect();
  t.after(() => controller.close());

  await start(controller);
  await waitForAddresses({ mail: 'mail.example.com', news: 'news.example.com' });

  await services.delete('news');
  await waitForAddresses({ mail: 'mail.example.com' });
});
