// Statistics and number formatting for measurements.

export function median(numbers: readonly number[]): number {
  return quantile(numbers, 0.5);
}

/** Rounds up to an actual value, without interpolating. */
export function quantile(numbers: readonly number[], q: number): number {
  const sorted = [...numbers].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * q))] ?? Number.NaN;
}

export function sum<T>(items: readonly T[], valueOf: (item: T) => number): number {
  return items.reduce((total, item) => total + valueOf(item), 0);
}

/**
 * Keeps all integer digits, and adds decimals up to three significant digits, which is as precise
 * as these measurements are.
 */
export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return '-';
  const digits = Math.max(0, 2 - Math.floor(Math.log10(Math.abs(value) || 1)));
  const text = value.toFixed(Math.min(digits, 3));
  const [integerPart = '', fraction] = text.split('.');
  const grouped = integerPart.replace(/\B(?=(\d{3})+$)/g, ',');
  return fraction === undefined ? grouped : `${grouped}.${fraction}`;
}
