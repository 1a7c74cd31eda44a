// Generates well-formed strings from all of Unicode. `fc.string({ unit: 'binary' })` does the same,
// but first spends seconds on a table of every code point.
import * as fc from 'fast-check';

const surrogates = { first: 0xd800, count: 0x800 };
const unit = fc.nat(0x10ffff - surrogates.count).map(
  (index) => String.fromCodePoint(index < surrogates.first ? index : index + surrogates.count),
  // With this inverse, fast-check also generates its ASCII corner cases, such as "__proto__".
  (text) => {
    if (typeof text !== 'string' || !/^[ -~]$/.test(text))
      throw new Error('not one ASCII character');
    return text.charCodeAt(0);
  },
);

export const anyString = (constraints: fc.StringSharedConstraints = {}): fc.Arbitrary<string> =>
  fc.string({ ...constraints, unit });
