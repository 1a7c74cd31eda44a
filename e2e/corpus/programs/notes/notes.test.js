import assert from 'node:assert/strict';
import test from 'node:test';
import { load, save } from './notes.js';

test('a note is kept', async () => {
  await save('monday', 'buy tea');
  await save('monday', 'buy tea and rice');

  assert.equal(await load('monday'), 'buy tea and rice');
});
