// Determines from a file's path which unit it belongs to. (systemd.unit(5), systemd.network(5))

type UnitPath = {
  readonly unit: string;
  /** The name of the drop-in. Undefined for the unit file itself. */
  readonly dropIn: string | undefined;
};

const unitPathPattern =
  /^\/(?:etc|run)\/systemd\/(?:system|network)\/([^/]+?\.[a-z]+)(?:\.d\/([^/]+\.conf))?$/;

export function parseUnitPath(path: string): UnitPath | undefined {
  const [, unit, dropIn] = unitPathPattern.exec(path) ?? [];
  return unit === undefined ? undefined : { unit, dropIn };
}
