// Generates random messages of any type from its field table.
import * as fc from 'fast-check';
import type { Field, MessageTable } from '../../src/wire/field.js';

type Message = Record<string, unknown>;

/** Generates messages of the given type, nested at most `depth` levels deep. */
export function arbitraryMessage(table: MessageTable, depth = 4): fc.Arbitrary<Message> {
  const entries = Object.entries(table.fields);
  const oneofNames = entries.filter(([, field]) => field.oneof === true).map(([name]) => name);
  const values = Object.fromEntries(
    entries.map(([name, field]) => [name, arbitraryField(field, depth)]),
  );
  const oneofChoice =
    oneofNames.length === 0 ? fc.constant('') : fc.constantFrom('', ...oneofNames);
  return fc.tuple(fc.record(values), oneofChoice).map(([generated, selected]) => {
    const message = { ...generated };
    for (const name of oneofNames) if (name !== selected) message[name] = table.fields[name]!.zero;
    const target = table.fields[selected]?.target;
    return target === undefined ? message : { ...message, target };
  });
}

function arbitraryField(field: Field, depth: number): fc.Arbitrary<unknown> {
  if (!field.repeated) return arbitraryValue(field, depth);
  if (field.kind === 'message' && depth === 0) return fc.constant([]);
  const element = arbitraryValue(field, depth).filter((value) => value !== undefined);
  return fc.array(element, { maxLength: 4 });
}

function arbitraryValue(field: Field, depth: number): fc.Arbitrary<unknown> {
  switch (field.kind) {
    case 'int':
      return fc.oneof(fc.nat(300), fc.maxSafeInteger());
    case 'uint':
      return fc.oneof(fc.nat(300), fc.maxSafeNat());
    case 'uint32':
      return fc.nat(0xffff_ffff);
    case 'enum':
      return fc.nat((field.names?.length ?? 1) - 1);
    case 'id':
      return fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
    case 'uid':
      return fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
    case 'bool':
      return fc.boolean();
    case 'bytes':
      return fc
        .uint8Array({ maxLength: 200 })
        .map((bytes) => Buffer.from(bytes).toString('latin1'));
    case 'text':
      return fc.string({ unit: 'grapheme' });
    case 'message':
      return depth === 0
        ? fc.constant(undefined)
        : fc.option(arbitraryMessage(field.message!(), depth - 1), { nil: undefined });
  }
}
