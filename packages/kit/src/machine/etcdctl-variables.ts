// Marks the environment variables that Corral sets for etcdctl. For each one, Corral also sets
// `CORRAL_<name>` to the same value. etcdctl normally rejects an option that is given both as a
// flag and as a variable. It makes an exception for marked variables, because the user may not know
// that they are set.

type Variables = Readonly<Record<string, string>>;

const markerPrefix = 'CORRAL_';

export function withMarkerVariables(variables: Variables): Record<string, string> {
  const markers = Object.entries(variables).map(
    ([name, value]) => [markerPrefix + name, value] as const,
  );
  return { ...variables, ...Object.fromEntries(markers) };
}

/** Whether the variable still has the value that Corral gave it. */
export function isSetByCorral(
  name: string,
  environment: Readonly<Record<string, string | undefined>>,
): boolean {
  return environment[name] !== undefined && environment[name] === environment[markerPrefix + name];
}
