import assert from 'node:assert/strict';
import test from 'node:test';
import { start } from './websites.js';
import { connect, eventually } from './kubernetes.js';

const kube = connect({ kubeconfig: process.env.CORRAL_DIRECT_KUBECONFIG });
const definitions = kube.resource('apiextensions.k8s.io/v1', 'CustomResourceDefinition', null);
const websites = kube.resource('example.com/v1', 'Website');

test.before(async () => {
  const schema = {
    openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  };
  await definitions.create({
    metadata: { name: 'websites.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Website', plural: 'websites' },
      versions: [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }],
    },
  });
  await eventually(() => websites.list());
});

function waitForUrl(name, url) {
  return eventually(async () => assert.equal((await websites.get(name)).status?.url, url));
}

test('the status follows the spec', async (t) => {
  const controller = connect();
  t.after(() => controller.close());
  await start(controller);

  await websites.create({ metadata: { name: 'blog' }, spec: { host: 'blog.example.com' } });
  await waitForUrl('blog', 'http://blog.example.com');

  await websites.patch('blog', { spec: { tls: true } });
  await waitForUrl('blog', 'https://blog.example.com');
});
