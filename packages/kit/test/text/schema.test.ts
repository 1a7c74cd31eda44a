import * as v from 'valibot';
import { expect, it } from 'vitest';
import { fields, integerIn, jsonObject, oneOf, validateJson } from '../../src/text/schema.js';

const schema = fields({
  items: v.array(jsonObject(v.strictObject({ count: integerIn(1, 9) }))),
  mode: v.optional(oneOf(['a', 'b'])),
});

it('drops unknown and undefined fields', () => {
  expect(validateJson(schema, { items: [], mode: undefined, other: 1 })).toStrictEqual({
    items: [],
  });
});

it.each([
  [[], 'the file must be an object, but got []'],
  [{}, '"items" in the file must be a list, but got nothing'],
  [{ items: [], mode: 'c' }, '"mode" in the file must be a or b, but got "c"'],
  [
    { items: [{ count: 1.5 }] },
    '"items[0].count" in the file must be a whole number from 1 to 9, but got 1.5',
  ],
  [{ items: [{ count: 1, cuont: 1 }] }, '"items[0]" in the file has the unknown field "cuont"'],
  [{ items: 1n }, '"items" in the file must be a list, but got 1'],
])('says where the problem is, and what is expected (%#)', (value, message) => {
  expect(() => validateJson(schema, value, { subject: 'the file' })).toThrow(new Error(message));
});
