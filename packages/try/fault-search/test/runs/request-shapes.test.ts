import { applyVocabulary } from '@corral/fault-proxy';
import type { RecordedRequest } from '@corral/fault-proxy';
import { expect, it } from 'vitest';
import { generalizeName, getRequestShape, inferVocabulary } from '../../src/runs/request-shapes.js';

it.each([
  ['Put test_ant/config', 'test_app.T.test_ant', 'Put */config'],
  ['Put /TestLock/expired/owner', 'shop.TestLock/expired', 'Put /*/owner'],
  ['Put takes a (new) job/a', 'a.test.js > takes a (new) job', 'Put */a'],
  ['Put test_antelope/config', 'test_app.T.test_ant', 'Put test_antelope/config'],
  ['Put shop/config', 'shop.TestLock', 'Put shop/config'],
  ['Put jobs/17', undefined, 'Put jobs/*'],
])(
  'replaces test names and numbers with wildcards: "%s" in the test %s becomes "%s"',
  (name, testId, expected) => {
    expect(generalizeName(name, testId)).toBe(expected);
  },
);

it('shortens the key of a request to its first two path segments', () => {
  expect(getRequestShape('Put /jobs/running/mail/a', undefined)).toBe('Put /jobs/running/');
});

it.each([
  ['pod-xzkwb', 'pod-*'],
  ['pod-xzkwb/web', 'pod-*/web'],
  ['job-tea-8a3f1', 'job-tea-*'],
  ['pod-queue', 'pod-queue'],
  ['pod-strngth', 'pod-strngth'],
])('after a single run, names the object %s as %s', (key, expected) => {
  const run = [{ parts: ['get ', key] } as unknown as RecordedRequest];

  const [request] = applyVocabulary(inferVocabulary([{ seen: run }]), run);

  expect(request?.name).toBe(`get ${expected}`);
});
