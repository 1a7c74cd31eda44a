// Parses the output of `systemctl show`, which has NAME=VALUE lines and an empty line between units.

export type UnitProperties = {
  /** The unit's part of the output, which is needed to read a value that spans several lines. */
  readonly text: string;
  /** Returns the first value of a property. */
  get(name: string): string | undefined;
  /** Returns every value of a property that may be repeated, such as `ExecStart`. */
  getAll(name: string): readonly string[];
};

/** Parses the output for any number of units. */
export function parseShowOutput(output: string): readonly UnitProperties[] {
  return output
    .split(/\n{2,}/)
    .filter((block) => block !== '')
    .map(parseUnitProperties);
}

/** Parses the output for one unit. */
export function parseUnitProperties(text: string): UnitProperties {
  const lines = text.split('\n');
  const getAll = (name: string): readonly string[] =>
    lines.filter((line) => line.startsWith(`${name}=`)).map((line) => line.slice(name.length + 1));
  return { text, get: (name) => getAll(name)[0], getAll };
}
