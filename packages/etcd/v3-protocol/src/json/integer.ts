// Parses integers as protobuf's JSON mapping allows them: as numbers or strings, including forms
// such as 1.0 and 1e2.

const integerPattern = /^-?(?:0|[1-9]\d*)$/;
const numberPattern = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
/** The number of digits in the largest 64-bit integer. */
const digitsMax = 20;

/** Parses an integer. Returns undefined if the text is not one, or has too many digits for 64 bits. */
export function parseInteger(text: string): bigint | undefined {
  if (integerPattern.test(text)) return text.length > digitsMax ? undefined : BigInt(text);
  const [match, sign, integerPart = '', fraction = '', exponent = '0'] =
    numberPattern.exec(text) ?? [];
  if (match === undefined) return undefined;
  const significantFraction = fraction.replace(/0+$/, '');
  const digits = (integerPart === '0' ? '' : integerPart) + significantFraction;
  if (digits === '') return 0n;
  const zeros = Number(exponent) - significantFraction.length;
  if (digits.length + zeros > digitsMax) return undefined;
  const value = zeros < 0 ? stripTrailingZeros(digits, -zeros) : digits + '0'.repeat(zeros);
  return value === undefined ? undefined : BigInt(`${sign}${value}`);
}

/** Removes the last `count` digits. Returns undefined unless they are all zeros. */
function stripTrailingZeros(digits: string, count: number): string | undefined {
  const remaining = digits.slice(0, -count);
  return remaining !== '' && /^0*$/.test(digits.slice(-count)) ? remaining : undefined;
}
