// A helper for reading data that may have disappeared or may be malformed.

/** Returns the result of `read`, or undefined if it throws. */
export function tryRead<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
