import assert from 'node:assert/strict';
import test from 'node:test';
import { invoiceFor } from './invoices.js';

test('invoices have no gap', async () => {
  const numbers = [];
  for (const order of ['tea', 'rice', 'salt']) numbers.push(await invoiceFor(order));

  assert.deepEqual(numbers, [1, 2, 3]);
});
