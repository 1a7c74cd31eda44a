// Parsers for the option values of the commands in e2e/tools. They throw user-facing errors.

export function parseChoice<T extends string>(
  option: string,
  text: string,
  choices: readonly T[],
): T {
  const match = choices.find((choice) => choice === text);
  if (match !== undefined) return match;
  throw new Error(`${option} ${text}: must be ${choices.join(' or ')}`);
}

export function parsePositive(name: string, text: string): number {
  const number = Number(text);
  if (text.trim() !== '' && Number.isFinite(number) && number > 0) return number;
  throw new Error(`${name} ${text}: must be a number above 0`);
}
