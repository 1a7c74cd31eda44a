// A wrapper such as `make test` passes variables and arguments to its test runner. This file applies them to
// each run of the search. They may contain addresses of the first cluster, which is the only one that the
// wrapper has seen. Each run replaces these addresses with those of its own cluster.
import { delimiter } from 'node:path';
import type { Invocation, RunnerContext } from '../runners/runner.js';

type Environment = RunnerContext['env'];

export type WrapperVariables = {
  /**
   * The variables that the wrapper has changed, and that contain no cluster address. An undefined value removes
   * the variable.
   */
  readonly fixed: Environment;
  /**
   * Adds the wrapper's variables that contain cluster addresses to `invocation`. In these variables and in the
   * arguments, it replaces the first cluster's addresses with those in `runEnv`.
   */
  applyDerived(invocation: Invocation, runEnv: Environment): Invocation;
};

/**
 * Matches the variables that are not passed on to the runs. They either describe the wrapper's own process, such
 * as make's job server, or belong to Corral.
 */
const ignoredNamePattern = /^(_|SHLVL|OLDPWD|MAKEFLAGS|MFLAGS|MAKELEVEL|CORRAL_.*)$/;
/**
 * Matches the values that differ between clusters: `host:port`, a port alone, and the cluster's name, which
 * appears in file paths.
 */
const addressPattern = /[\w.]+:\d{4,5}\b|\b\d{4,5}\b|\btry-[\da-f]{6}\b/g;

/**
 * Finds the variables that the wrapper has changed. It compares three environments: the user's, the one in which
 * Corral started the wrapper, and the one in which the wrapper called its test runner.
 */
export function diffVariables(
  userEnv: Environment,
  startEnv: Environment,
  callEnv: Environment,
): WrapperVariables {
  const corralNames = Object.keys(startEnv).filter(
    (name) => name !== 'PATH' && startEnv[name] !== userEnv[name],
  );
  const startAddresses = mapAddresses(corralNames, startEnv, startEnv);
  const fixed: Record<string, string | undefined> = {};
  const derived: Record<string, string> = {};
  for (const name of Object.keys({ ...startEnv, ...callEnv })) {
    const value = callEnv[name];
    if (value === startEnv[name] || ignoredNamePattern.test(name)) continue;
    const isDerived = listAddresses(value).some((address) => startAddresses.has(address));
    if (name === 'PATH') fixed[name] = removeCorralDirs(value, userEnv[name], startEnv[name]);
    else if (value !== undefined && isDerived) derived[name] = value;
    else fixed[name] = value;
  }
  return {
    fixed,
    applyDerived(invocation, runEnv) {
      const addresses = mapAddresses(corralNames, startEnv, runEnv);
      const replace = (address: string): string =>
        addresses.get(address) ?? address.replace(/\d+$/, (port) => addresses.get(port) ?? port);
      const update = (text: string): string => text.replace(addressPattern, replace);
      const entries = Object.entries(derived).map(([name, text]) => [name, update(text)] as const);
      return {
        ...invocation,
        words: invocation.words.map(update),
        env: { ...Object.fromEntries(entries), ...invocation.env },
      };
    },
  };
}

/** Maps each address in the named variables of `from` to the address at the same position in `to`. */
function mapAddresses(
  names: readonly string[],
  from: Environment,
  to: Environment,
): ReadonlyMap<string, string> {
  return new Map(
    names.flatMap((name) => {
      const replacements = listCorralAddresses(to[name]);
      return listCorralAddresses(from[name]).map(
        (old, i) => [old, replacements[i] ?? old] as const,
      );
    }),
  );
}

/**
 * Lists the cluster addresses in a variable that Corral has set. If the value is a path, only the cluster's name
 * counts. A number in a path is not a port, but may be the process ID in the name of a temporary directory.
 */
function listCorralAddresses(value = ''): readonly string[] {
  const addresses = listAddresses(value);
  return value.startsWith('/') ? addresses.filter((text) => text.startsWith('try-')) : addresses;
}

/**
 * Lists the addresses in a text. For `host:port`, it also lists the port alone, because a wrapper may have split
 * the address.
 */
function listAddresses(text = ''): readonly string[] {
  return (text.match(addressPattern) ?? []).flatMap((address) => [
    address,
    ...address.split(':').slice(1),
  ]);
}

/**
 * Removes the directories that Corral has added to PATH for the first cluster. Each run adds those of its own
 * cluster.
 */
function removeCorralDirs(
  path: string | undefined,
  userPath = '',
  startPath = '',
): string | undefined {
  const [userDirs, startDirs] = [userPath.split(delimiter), startPath.split(delimiter)];
  return path
    ?.split(delimiter)
    .filter((dir) => userDirs.includes(dir) || !startDirs.includes(dir))
    .join(delimiter);
}
