// A cache for the expensive steps of `deriveState`, which recomputes the state of the search after every run.

type Cache<T> = (key: object, inputs: readonly unknown[], compute: () => T) => T;

/** Returns a function that calls `compute` only if one of `inputs` has changed since its last call with `key`. */
export function createCache<T>(): Cache<T> {
  const entries = new WeakMap<object, { readonly inputs: readonly unknown[]; readonly value: T }>();
  return (key, inputs, compute) => {
    const cached = entries.get(key);
    const isCurrent =
      cached?.inputs.length === inputs.length &&
      cached.inputs.every((input, i) => input === inputs[i]);
    if (isCurrent) return cached.value;
    const value = compute();
    entries.set(key, { inputs, value });
    return value;
  };
}
