// Tests which CRDs stay on a pooled server.
import { expect, it } from 'vitest';
import { installedBy } from '../src/kept/installed-crds.js';

it.each([
  [
    'those that envtest creates or updates',
    'get, get namespaces, get crd a, create crd, get crd b, update crd b, poll',
    ['a', 'b'],
  ],
  ['none that a test creates first thing', 'get namespaces, create crd', []],
  [
    'none that a test installs after the start',
    'get crd a, create crd, poll, get crd b, create crd, poll',
    ['a'],
  ],
  ['none that a test installs after other work', 'create pods, get crd a, create crd, poll', []],
  ['none that a test has changed', 'get crd a, create crd, poll, patch crd a', []],
  ['none without a request after it', 'get crd a, create crd', []],
  ['none that other work follows', 'get crd a, create crd, list pods, poll', []],
  ['none that other discovery follows', 'get crd a, create crd, get, poll', []],
  ['none whose status is polled', 'get crd a, create crd, get crd a, poll', []],
])('keeps %s', (_, said, names) => {
  const requests = said.split(', ').map((request) => {
    const [verb = '', resource, name] = request
      .replace('crd', 'customresourcedefinitions')
      .split(' ');
    if (verb === 'poll') return { verb: 'get', uri: '/apis/shop.test/v1?timeout=32s' };
    return { verb, resource, name: name && `${name}.shop.test`, uri: '/apis' };
  });

  expect([...installedBy(requests)]).toEqual(names.map((name) => `${name}.shop.test`));
});
