import assert from 'node:assert/strict';
import test from 'node:test';
import { start } from './copies.js';
import { connect, eventually } from './kubernetes.js';

const kube = connect({ kubeconfig: process.env.CORRAL_DIRECT_KUBECONFIG });
const namespaces = kube.resource('v1', 'Namespace', null);
const originals = kube.resource('v1', 'Secret');
const copies = kube.resource('v1', 'Secret', 'team');

function waitForToken(name, token) {
  return eventually(async () => assert.equal(atob((await copies.get(name)).data.token), token));
}

test('a copy follows its original', async (t) => {
  await namespaces.create({ metadata: { name: 'team' } });
  const controller = connect();
  t.after(() => controller.close());
  start(controller, 'team');

  const metadata = { name: 'registry', labels: { shared: 'true' } };
  await originals.create({ metadata, stringData: { token: 'old' } });
  await waitForToken('registry', 'old');

  await originals.patch('registry', { stringData: { token: 'new' } });
  await waitForToken('registry', 'new');
});
