// Marks the environment variables that Corral sets for etcdctl. etcdctl rejects a flag whose
// variable is also set, because the user has then specified the option twice. Users need not know
// about variables that Corral set, so each of those comes with a marker variable that has the same
// value.

type Variables = Readonly<Record<string, string>>;

const markerPrefix = 'CORRAL_';

/** Returns the variables together with their marker variables. */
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
