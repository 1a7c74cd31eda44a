// Parses human-readable durations such as 250ms, 5s, 2m and 1h.

/** A number of milliseconds, or a string with a unit. */
export type Duration = number | `${number}${'ms' | 's' | 'm' | 'h'}`;

const msPerUnit: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };

/** Returns milliseconds, or undefined if the text is not a duration. Only 0 needs no unit. */
export function parseDuration(text: string): number | undefined {
  if (text === '0') return 0;
  const match = /^(\d+(?:\.\d+)?)(ms|s|m|h)$/.exec(text);
  const factor = msPerUnit[match?.[2] ?? ''];
  return match === null || factor === undefined ? undefined : Number(match[1]) * factor;
}

/** Throws RangeError for an invalid string. */
export function toMilliseconds(duration: Duration): number {
  const value = typeof duration === 'number' ? duration : parseDuration(duration);
  if (value !== undefined) return value;
  throw new RangeError(`"${duration}" is not a duration: use a value such as 250ms, 5s or 2m`);
}
