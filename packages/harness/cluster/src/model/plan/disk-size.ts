// Parses and formats the size in a value of `--disk`. As in Docker, all units are powers of 1024.
import { optionError } from './option-error.js';

const mebibyte = 1024 ** 2;
const gibibyte = 1024 ** 3;
const bytesMin = 32 * mebibyte;
const bytesMax = 1024 * gibibyte;

export const defaultDiskBytes = 2 * gibibyte;

/**
 * Converts a size such as "512M" to bytes, rounded to whole MiB. `ruleText` is the entire `--disk` value, for
 * error messages. Throws ClusterError E_CONFIG.
 */
export function parseDiskSize(size: string, ruleText: string): number {
  const reject = (reason: string): never => {
    throw optionError('disk', ruleText, reason, [
      `use a size such as 512M or 1.5G, or omit it to get ${formatDiskSize(defaultDiskBytes)}`,
    ]);
  };
  const [, amount, unit] = /^(\d+|\d*\.\d+) ?(b|[kmgtp]i?b?)?$/.exec(size.toLowerCase()) ?? [];
  if (amount === undefined) return reject(`"${size}" is not a size`);
  if (unit === undefined) return reject(`the size ${amount} has no unit`);
  const unitBytes = 1024 ** 'bkmgtp'.indexOf(unit.charAt(0));
  const bytes = Math.round((Number(amount) * unitBytes) / mebibyte) * mebibyte;
  if (bytes < bytesMin || bytes > bytesMax) reject('the size must be between 32MiB and 1TiB');
  return bytes;
}

/** Formats a size without rounding, so that `parseDiskSize` turns the text back into `bytes`. */
export function formatDiskSize(bytes: number): string {
  return bytes % gibibyte === 0 ? `${bytes / gibibyte}GiB` : `${bytes / mebibyte}MiB`;
}
