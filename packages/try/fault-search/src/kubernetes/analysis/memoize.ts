// A cache for the results of analyses. It is needed because each classification looks at all runs of a test
// again.

/** Returns a function that calls `compute` once for each input object. */
export function memoize<Input extends object, Result>(
  compute: (input: Input) => Result,
): (input: Input) => Result {
  const results = new WeakMap<Input, Result>();
  return (input) => {
    if (!results.has(input)) results.set(input, compute(input));
    return results.get(input) as Result;
  };
}
