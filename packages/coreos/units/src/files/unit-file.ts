// Parses unit files as systemd does: sections, repeated keys, continuation lines and drop-ins. An
// empty assignment resets a list. Every value keeps its line number. (systemd.syntax(7))
import { CodedError } from '@corral/kit';

export type UnitErrorCode =
  | 'E_UNIT_FILE'
  | 'E_UNIT_NAME'
  /** The unit needs a feature that the supervisor does not support. */
  | 'E_UNIT_UNSUPPORTED'
  | 'E_UNIT_START'
  /** The unit manager rejected the request for any other reason, or did not respond. */
  | 'E_UNIT_MANAGER';

export class UnitError extends CodedError<UnitErrorCode> {}

export type Assignment = {
  readonly section: string;
  readonly key: string;
  readonly value: string;
  readonly file: string;
  readonly line: number;
};

/** A line of a unit file that was ignored. `message` does not include the file name or line number. */
type IgnoredLine = {
  readonly line: number;
  readonly message: string;
  readonly key?: string;
};

/**
 * Called for each ignored line or option. `warning` starts with the file name and line number.
 * `ignoredLine` is passed only if every version of systemd would ignore the line too.
 */
export type OnIgnored = (warning: string, ignoredLine?: IgnoredLine) => void;

/**
 * Returns the assignments of one file, in order. Lines that systemd would ignore are skipped and
 * reported to `onIgnored`. Throws UnitError for a malformed section header.
 */
export function parseUnitFile(
  text: string,
  file: string,
  onIgnored: OnIgnored = () => undefined,
): Assignment[] {
  const assignments: Assignment[] = [];
  const lines = text.replace(/^\ufeff/, '').split(/\r?\n/);
  let section = '';
  for (let i = 0; i < lines.length; i += 1) {
    const start = i;
    let line = (lines[i] ?? '').trimStart();
    if (line === '' || line.startsWith('#') || line.startsWith(';')) continue;
    const previousLines: string[] = [];
    while (hasContinuation(line)) {
      // The backslash and newline become one space. Comment lines in between are skipped.
      previousLines.push(line.slice(0, -1));
      do i += 1;
      while (i < lines.length && /^\s*[#;]/.test(lines[i] ?? ''));
      line = (lines[i] ?? '').trimStart();
    }
    line = [...previousLines, line].join(' ').trim();
    if (line.startsWith('[')) {
      if (!line.endsWith(']'))
        throw syntaxError(file, start + 1, `"${line}" is not a valid [Section] header`);
      section = line.slice(1, -1);
      continue;
    }
    const equals = line.indexOf('=');
    if (section === '' || equals < 1) {
      const reason = section === '' ? 'it is outside any [Section]' : 'it is not KEY=VALUE';
      const message = `"${line}" is ignored: ${reason}${continuationHint(assignments.at(-1))}`;
      onIgnored(`${file}:${start + 1}: ${message}`, { line: start + 1, message });
      continue;
    }
    const key = line.slice(0, equals).trim();
    assignments.push({ section, key, value: line.slice(equals + 1).trim(), file, line: start + 1 });
  }
  return assignments;
}

/**
 * Returns a hint about a missing backslash if the previous option is one that often spans several
 * lines. Otherwise returns an empty string.
 */
export function continuationHint(previous: Assignment | undefined): string {
  return previous === undefined || !/^(Exec|Environment)/.test(previous.key)
    ? ''
    : '. The previous line may be missing a trailing \\';
}

/** Whether the line ends with an unescaped backslash, that is, with an odd number of them. */
function hasContinuation(line: string): boolean {
  return line.endsWith('\\') && (/(?<!\\)\\+$/.exec(line)?.[0].length ?? 0) % 2 === 1;
}

/**
 * A unit merged with its drop-ins. For a single-valued option, the last assignment wins. List
 * options accumulate, and an empty assignment resets them.
 */
export class Unit {
  readonly name: string;
  readonly assignments: readonly Assignment[];
  /** Warnings about ignored lines in the unit's files. */
  readonly ignored: readonly string[];
  /** The assignments by section and key. An empty assignment discards the earlier ones for its key. */
  readonly #values = new Map<string, Map<string, Assignment[]>>();

  constructor(name: string, assignments: readonly Assignment[], ignored: readonly string[] = []) {
    this.name = name;
    this.assignments = assignments;
    this.ignored = ignored;
    for (const assignment of assignments) {
      const section = this.#values.get(assignment.section) ?? new Map<string, Assignment[]>();
      this.#values.set(assignment.section, section);
      const existing = section.get(assignment.key);
      if (assignment.value === '') section.delete(assignment.key);
      else if (existing === undefined) section.set(assignment.key, [assignment]);
      else existing.push(assignment);
    }
  }

  /** Returns the last value, or undefined if the option is not set. */
  get(section: string, key: string): string | undefined {
    return this.list(section, key).at(-1)?.value;
  }

  /** Returns the option's assignments, starting after the last empty one, which resets the list. */
  list(section: string, key: string): readonly Assignment[] {
    return this.#values.get(section)?.get(key) ?? [];
  }

  /** Returns the space-separated entries of a list option such as After= or WantedBy=. */
  names(section: string, key: string): readonly string[] {
    return this.list(section, key).flatMap(({ value }) => value.split(/\s+/));
  }
}

/** Parses a boolean in systemd's syntax. */
export function parseBoolean(text: string | undefined): boolean | undefined {
  if (text === undefined) return undefined;
  if (['1', 'yes', 'y', 'true', 't', 'on'].includes(text.toLowerCase())) return true;
  if (['0', 'no', 'n', 'false', 'f', 'off'].includes(text.toLowerCase())) return false;
  return undefined;
}

const timeUnitsMs: readonly (readonly [RegExp, number])[] = [
  // Accept both the micro sign found on keyboards and the Greek letter mu.
  [/^(us|usec|\u00b5s|\u03bcs)$/, 0.001],
  [/^(ms|msec)$/, 1],
  [/^(s|sec|second|seconds)$/, 1_000],
  [/^(m|min|minute|minutes)$/, 60_000],
  [/^(h|hr|hour|hours)$/, 3_600_000],
  [/^(d|day|days)$/, 86_400_000],
  [/^(w|week|weeks)$/, 604_800_000],
  [/^(M|month|months)$/, 2_629_800_000],
  [/^(y|year|years)$/, 31_557_600_000],
];

/**
 * Parses a time span such as "1min 30s" into milliseconds. Returns undefined if it is invalid.
 * (systemd.time(7))
 */
export function parseTimeSpan(text: string, defaultUnitMs = 1_000): number | undefined {
  const trimmed = text.trim();
  if (trimmed === 'infinity') return Infinity;
  const termPattern = /\+?(\d+(?:\.\d+)?|\.\d+)(?![\d.+])\s*([^\s\d.+]*)\s*/y;
  let total = 0;
  do {
    const [, number, unit = ''] = termPattern.exec(trimmed) ?? [];
    const factor =
      unit === '' ? defaultUnitMs : timeUnitsMs.find(([names]) => names.test(unit))?.[1];
    if (number === undefined || factor === undefined) return undefined;
    total += Number(number) * factor;
  } while (termPattern.lastIndex < trimmed.length);
  return total;
}

function syntaxError(file: string, line: number, reason: string): UnitError {
  return new UnitError('E_UNIT_FILE', `${file}:${line}: ${reason}`, {
    details: { file, line, why: reason },
  });
}
