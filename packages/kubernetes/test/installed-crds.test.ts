// Tests which CRDs a pooled API server keeps for the next test run.
import { expect, it } from 'vitest';
import { findInstalledCrds } from '../src/pool/installed-crds.js';

it.each([
  [
    'the CRDs that envtest creates or updates',
    'get, get namespaces, get crd a, create crd, get crd b, update crd b, poll',
    ['a', 'b'],
  ],
  ['no CRD that a test creates as its first step', 'get namespaces, create crd', []],
  [
    'no CRD that a test installs after startup',
    'get crd a, create crd, poll, get crd b, create crd, poll',
    ['a'],
  ],
  ['no CRD that a test installs after other work', 'create pods, get crd a, create crd, poll', []],
  ['no CRD that a test has changed', 'get crd a, create crd, poll, patch crd a', []],
  ['no CRD whose write is the last request', 'get crd a, create crd', []],
  ['no CRD whose write is followed by other work', 'get crd a, create crd, list pods, poll', []],
  ['no CRD whose write is followed by unrelated discovery', 'get crd a, create crd, get, poll', []],
  ['no CRD whose status is polled', 'get crd a, create crd, get crd a, poll', []],
])('keeps %s', (_, script, names) => {
  const requests = script.split(', ').map((request) => {
    const [verb = '', resource, name] = request
      .replace('crd', 'customresourcedefinitions')
      .split(' ');
    if (verb === 'poll') return { verb: 'get', uri: '/apis/shop.test/v1?timeout=32s' };
    return { verb, resource, name: name && `${name}.shop.test`, uri: '/apis' };
  });

  expect([...findInstalledCrds(requests)]).toEqual(names.map((name) => `${name}.shop.test`));
});
