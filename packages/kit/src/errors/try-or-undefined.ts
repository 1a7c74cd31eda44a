// Ignores the error of an operation whose result is optional, such as a read of data that may be gone or malformed.

export function tryOrUndefined<T>(run: () => T): T | undefined {
  try {
    return run();
  } catch {
    return undefined;
  }
}
