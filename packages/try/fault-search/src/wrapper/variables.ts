// Carries the variables and arguments that a wrapper gives its test runner over to the runs of a search. The wrapper
// has seen only the first cluster, so whatever it has derived from that cluster's addresses is updated in each run.
import { delimiter } from 'node:path';
import type { Invocation, RunnerContext } from '../runners/runner.js';

type Environment = RunnerContext['env'];

export type WrapperVariables = {
  /** The changes that do not depend on the cluster. An undefined value removes the variable. */
  readonly fixed: Environment;
  /** Adds the other changes, and replaces the first cluster's addresses with those in `runEnv`. */
  applyDerived(invocation: Invocation, runEnv: Environment): Invocation;
};

/** Variables that describe the wrapper's own process, such as make's job server, or that belong to Corral. */
const ignoredName = /^(_|SHLVL|OLDPWD|MAKEFLAGS|MFLAGS|MAKELEVEL|CORRAL_.*)$/;
/** Matches `host:port`, a port alone, and the cluster's name, which is part of the paths of its files. */
const addressPattern = /[\w.]+:\d{4,5}\b|\b\d{4,5}\b|\btry-[\da-f]{6}\b/g;

/**
 * Compares three environments: the user's, the one in which Corral started the wrapper, and the one in which the
 * wrapper called its test runner.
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
    if (value === startEnv[name] || ignoredName.test(name)) continue;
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

/** A number in one of Corral's paths is not a port. It may be the process ID in the name of a temporary directory. */
function listCorralAddresses(value = ''): readonly string[] {
  const addresses = listAddresses(value);
  return value.startsWith('/') ? addresses.filter((text) => text.startsWith('try-')) : addresses;
}

/** Lists each port a second time without its host, because a wrapper may have split the address. */
function listAddresses(text = ''): readonly string[] {
  return (text.match(addressPattern) ?? []).flatMap((address) => [
    address,
    ...address.split(':').slice(1),
  ]);
}

/** Each run adds the directories of its own cluster again. */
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
