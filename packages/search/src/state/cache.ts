// The state of a search is derived again after every run, so the expensive steps are cached.

/** Returns a function that calls `compute` only if `version` has changed since its last call with `key`. */
export function createCache<T>(): (key: object, version: unknown, compute: () => T) => T {
  const entries = new WeakMap<object, { readonly version: unknown; readonly value: T }>();
  return (key, version, compute) => {
    const cached = entries.get(key);
    if (cached !== undefined && cached.version === version) return cached.value;
    const value = compute();
    entries.set(key, { version, value });
    return value;
  };
}
