import { expect, it } from 'vitest';
import { generalizeName, getRequestShape } from '../../src/runs/request-shapes.js';

it.each([
  ['Put test_ant/config', 'test_app.T.test_ant', 'Put */config'],
  ['Put /TestLock/expired/owner', 'shop.TestLock/expired', 'Put /*/owner'],
  ['Put takes a (new) job/a', 'a.test.js > takes a (new) job', 'Put */a'],
  ['Put test_antelope/config', 'test_app.T.test_ant', 'Put test_antelope/config'],
  ['Put shop/config', 'shop.TestLock', 'Put shop/config'],
  ['Put jobs/17', undefined, 'Put jobs/*'],
])('generalizes %s in the test %s to %s', (name, testId, expected) => {
  expect(generalizeName(name, testId)).toBe(expected);
});

it('keeps two directories of a key in the shape of a request', () => {
  expect(getRequestShape('Put /jobs/running/mail/a', undefined)).toBe('Put /jobs/running/');
});
