// Parses integers as protobuf's JSON mapping allows them: as numbers or strings, including forms
// such as 1.0 and 1e2.

const plain = /^-?(?:0|[1-9]\d*)$/;
const number = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
/** The number of digits in the largest 64-bit integer. */
const digitsMax = 20;

/** Returns undefined if the text is not an integer or has too many digits. */
export function readInteger(text: string): bigint | undefined {
  if (plain.test(text)) return text.length > digitsMax ? undefined : BigInt(text);
  const [found, sign, whole = '', fraction = '', power = '0'] = number.exec(text) ?? [];
  if (found === undefined) return undefined;
  const places = fraction.replace(/0+$/, '');
  const digits = (whole === '0' ? '' : whole) + places;
  if (digits === '') return 0n;
  const zeros = Number(power) - places.length;
  if (digits.length + zeros > digitsMax) return undefined;
  const value = zeros < 0 ? withoutZeros(digits, -zeros) : digits + '0'.repeat(zeros);
  return value === undefined ? undefined : BigInt(`${sign}${value}`);
}

/** Returns undefined unless the last `count` digits are all zeros. */
function withoutZeros(digits: string, count: number): string | undefined {
  const kept = digits.slice(0, -count);
  return kept !== '' && /^0*$/.test(digits.slice(-count)) ? kept : undefined;
}
