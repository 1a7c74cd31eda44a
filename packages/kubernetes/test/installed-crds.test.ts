// Which CRDs stay on a kept server.
import { expect, it } from 'vitest';
import { installedBy } from '../src/kept/installed-crds.js';

it.each([
  [
    'those that envtest creates or updates',
    'get, get namespaces, get crd a, create crd, get crd b, update crd b, get',
    ['a', 'b'],
  ],
  ['none that a test creates first thing', 'get namespaces, create crd', []],
  [
    'none that a test installs after the start',
    'get crd a, create crd, get, get crd b, create crd',
    ['a'],
  ],
  ['none that a test installs after other work', 'create pods, get crd a, create crd', []],
  ['none that a test has changed', 'get crd a, create crd, get, patch crd a', []],
])('keeps %s', (_, said, names) => {
  const requests = said.split(', ').map((request) => {
    const [verb = '', resource, name] = request
      .replace('crd', 'customresourcedefinitions')
      .split(' ');
    return { verb, resource, name };
  });

  expect([...installedBy(requests)]).toEqual(names);
});
