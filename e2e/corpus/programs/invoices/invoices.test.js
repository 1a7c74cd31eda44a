import assert from 'node:assert/strict';
import test from 'node:test';
import { createInvoice } from './invoices.js';

test('invoice numbers have no gaps', async () => {
  const numbers = [];
  for (const order of ['tea', 'rice', 'salt']) numbers.push(await createInvoice(order));

  assert.deepEqual(numbers, [1, 2, 3]);
});
