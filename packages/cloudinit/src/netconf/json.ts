// Schemas for the network metadata of clouds. As in Go, a missing or null field yields the zero value.
import { fields, validateJson } from '@corral/kit/schema';
import type { FieldValues } from '@corral/kit/schema';
import * as v from 'valibot';
import { netconfError } from './interfaces.js';

export const zeroed = {
  text: () => v.nullish(v.string(), ''),
  integer: () => v.nullish(v.pipe(v.number(), v.safeInteger()), 0),
  list: <Item extends v.GenericSchema>(item: Item) => v.nullish(v.array(item), []),
  object: <Entries extends v.ObjectEntries>(
    entries: Entries,
  ): v.NullishSchema<v.GenericSchema<unknown, FieldValues<Entries>>, object> =>
    v.nullish(fields(entries), {}),
};

/** A field of the wrong type is an error that names its path. */
export function parseMetadata<Schema extends v.GenericSchema>(schema: Schema, value: unknown) {
  return validateJson(schema, value, {
    subject: 'the network configuration',
    createError: netconfError,
  });
}
