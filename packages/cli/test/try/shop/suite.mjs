// A sample test suite with typical traits: a shared cleanup hook, a failing test and a flaky test.
import assert from 'node:assert/strict';
import { appendFileSync, statSync } from 'node:fs';
import { beforeEach, test } from 'node:test';
import { clear, lock, put } from './shop.mjs';

beforeEach(clear);

test('needs no server', () => {});

test('stores tea', () => put('tea'));

test('takes a free lock', async () => {
  assert.equal(await lock('till'), true, 'the lock was free');
});

test('is red', async () => {
  await put('milk');
  assert.fail('not implemented');
});

test('is flaky', async () => {
  await put('sugar');
  appendFileSync('runs', '.');
  assert.equal(statSync('runs').size % 2, 1, 'every second run');
});
