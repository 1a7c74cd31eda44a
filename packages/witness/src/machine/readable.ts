// Reads what may be gone, or of another form than was expected.

/** What `read` gives, or undefined where it throws. */
export function readable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
