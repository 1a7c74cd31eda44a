// Tests which CRDs a pooled API server keeps for the next test run.
import { expect, it } from 'vitest';
import { findInstalledCrds } from '../src/pool/installed-crds.js';

it.each([
  [
    'keeps the CRDs that envtest creates or updates',
    'get, get namespaces, get crd a, create crd, get crd b, update crd b, poll',
    ['a', 'b'],
  ],
  ['drops a CRD that a test creates as its first step', 'get namespaces, create crd', []],
  [
    'drops a CRD that a test installs after startup',
    'get crd a, create crd, poll, get crd b, create crd, poll',
    ['a'],
  ],
  [
    'drops a CRD that a test installs after other requests',
    'create pods, get crd a, create crd, poll',
    [],
  ],
  ['drops a CRD that a test has changed', 'get crd a, create crd, poll, patch crd a', []],
  ['drops a CRD if no request follows its creation', 'get crd a, create crd', []],
  [
    'drops a CRD if its creation is followed by a request for another resource',
    'get crd a, create crd, list pods, poll',
    [],
  ],
  [
    'drops a CRD if its creation is followed by an unrelated discovery request',
    'get crd a, create crd, get, poll',
    [],
  ],
  ['drops a CRD if the client polls its status', 'get crd a, create crd, get crd a, poll', []],
])('a pooled server %s', (_, script, names) => {
  const requests = script.split(', ').map((request) => {
    const [verb = '', resource, name] = request
      .replace('crd', 'customresourcedefinitions')
      .split(' ');
    if (verb === 'poll') return { verb: 'get', uri: '/apis/shop.test/v1?timeout=32s' };
    return { verb, resource, name: name && `${name}.shop.test`, uri: '/apis' };
  });

  expect([...findInstalledCrds(requests)]).toEqual(names.map((name) => `${name}.shop.test`));
});
