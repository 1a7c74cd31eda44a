import assert from 'node:assert/strict';
import test from 'node:test';
import { load, save } from './notes.js';

test('a saved note can be loaded', async () => {
  await save('monday', 'buy tea');
  await save('monday', 'buy tea and rice');

  assert.equal(await load('monday'), 'buy tea and rice');
});
