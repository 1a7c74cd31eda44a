// A helper for reading data that may have disappeared or may be malformed.

export function tryRead<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
