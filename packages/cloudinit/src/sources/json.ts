// Lenient accessors for JSON from metadata services. A value of the wrong type counts as missing.
import { errorMessage } from '@corral/kit';

/** `location` is the file or URL to name in error messages. */
export function parseJson(bytes: Buffer, location: string): unknown {
  try {
    // Strip the byte order mark that some editors put at the start of a file.
    return JSON.parse(bytes.toString('utf8').replace(/^\ufeff/, '')) as unknown;
  } catch (error) {
    throw new Error(`${location}: ${errorMessage(error)}`, { cause: error });
  }
}

export function getPath(value: unknown, ...path: readonly (string | number)[]): unknown {
  return path.reduce<unknown>(
    (current, key) =>
      typeof current === 'object' && current !== null && Object.hasOwn(current, key)
        ? (current as Readonly<Record<string | number, unknown>>)[key]
        : undefined,
    value,
  );
}

export function getString(value: unknown, ...path: readonly (string | number)[]): string {
  const result = getPath(value, ...path);
  return typeof result === 'string' ? result : '';
}

export function getArray(
  value: unknown,
  ...path: readonly (string | number)[]
): readonly unknown[] {
  const result = getPath(value, ...path);
  return Array.isArray(result) ? result : [];
}
