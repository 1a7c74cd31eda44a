// Translates the flags of `npm run matrix` into the variables that its tests read.

/**
 * `--api v3` becomes CORRAL_API=v3, and likewise for the runtime, store, failover, seed, minutes and workers.
 * All other arguments are for vitest.
 *
 * @param {readonly string[]} args
 */
export function parseMatrixFlags(args) {
  /** @type {Record<string, string>} */
  const variables = {};
  const vitestArgs = [];
  for (let i = 0; i < args.length; i += 1) {
    const arg = args[i] ?? '';
    const [, name, value] =
      /^--(runtime|api|store|failover|seed|minutes|workers)(?:=(.*))?$/.exec(arg) ?? [];
    if (name === undefined) vitestArgs.push(arg);
    else variables[`CORRAL_${name.toUpperCase()}`] = value ?? args[(i += 1)] ?? '';
  }
  return { variables, vitestArgs };
}
