// Parsers for the option values of the commands in e2e/tools. They throw user-facing errors.

export function oneOf<T extends string>(option: string, text: string, known: readonly T[]): T {
  const found = known.find((one) => one === text);
  if (found !== undefined) return found;
  throw new Error(`${option} ${text}: must be ${known.join(' or ')}`);
}

export function positive(name: string, text: string): number {
  const number = Number(text);
  if (text.trim() !== '' && Number.isFinite(number) && number > 0) return number;
  throw new Error(`${name} ${text}: must be a number above 0`);
}
