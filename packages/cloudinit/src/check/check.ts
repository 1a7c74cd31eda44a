// Checks user-data by the standards of `corral up`, combining the original validator's findings
// with Corral's advice.
import { parseUserData } from './parse.js';
import type { ParseOptions, UserData } from './parse.js';
import { textLines } from '../read/text-lines.js';
import { byPlace, endOfWord } from './findings.js';
import type { Finding } from './findings.js';
import type { RuleId } from './rules.js';

export type Check = {
  readonly kind: UserData['kind'];
  /** True if no finding is an error, so that `corral up` accepts the file. */
  readonly isValid: boolean;
  /** Sorted by position, without duplicates. */
  readonly findings: readonly Finding[];
};

/**
 * Maps a rule to the rules that describe the same problem better. Its finding is dropped if one of
 * them has a finding at the same position.
 */
const saidBetter: Partial<Record<RuleId, readonly RuleId[]>> = {
  'misplaced-key': ['unknown-key'],
  'discovery-url': ['unfilled-discovery', 'no-discovery'],
  'wrong-type': ['no-discovery'],
};

export function checkUserData(text: string, options: ParseOptions = {}): Check {
  return checkParsed(parseUserData(text, options), text);
}

/** Like `checkUserData`, for text that has already been parsed. */
export function checkParsed(data: UserData, text: string): Check {
  const lines = textLines(text);
  const findings = [...allFindings(data), ...foreign(data)].map((one) => ({
    ...one,
    // An unknown key makes Corral refuse to boot, whereas the original only warns.
    severity: one.rule === 'unknown-key' ? ('error' as const) : one.severity,
    endColumn: one.endColumn ?? endOfWord(lines[one.line - 1] ?? '', one.column),
  }));
  return {
    kind: data.kind,
    isValid: !findings.some(({ severity }) => severity === 'error'),
    findings,
  };
}

/** Merges the original validator's findings with the advice, sorted by position and without duplicates. */
export function allFindings(data: UserData): readonly Finding[] {
  const advice = data.kind === 'cloud-config' ? data.advice : [];
  const sorted = [...data.findings, ...advice].sort(byPlace);
  const all: Finding[] = [];
  // Only findings on the same line can be duplicates, so deduplicate line by line.
  for (let begin = 0, end = 0; begin < sorted.length; begin = end) {
    while (end < sorted.length && sorted[end]?.line === sorted[begin]?.line) end += 1;
    const ofLine = sorted.slice(begin, end);
    for (const one of ofLine.length === 1 ? ofLine : withoutDoubles(ofLine)) all.push(one);
  }
  return all;
}

/** Reports an error for the kinds of user-data that CoreOS accepts but a Corral cluster does not. */
function foreign({ kind }: UserData): readonly Finding[] {
  const what = { script: 'a script', ignition: 'an Ignition config', empty: 'empty' };
  if (kind === 'cloud-config' || kind === 'error') return [];
  const cures = {
    script: 'install it with write_files, and run it from a unit',
    ignition: 'convert it to users, write_files and coreos, after a #cloud-config line',
    empty: 'a cloud-config begins with the line #cloud-config',
  };
  const message = `this is ${what[kind]}, but Corral needs a cloud-config to boot a node`;
  const place = { line: 1, column: 1, referenceLine: 1 };
  return [{ rule: 'no-cloud-config', severity: 'error', ...place, message, hint: cures[kind] }];
}

function withoutDoubles(findings: readonly Finding[]): Finding[] {
  // 'unfilled-discovery' ignores the column, because it points at the URL, while the finding that
  // it supersedes points at the key.
  const placeOf = ({ line, column }: Finding, rule: RuleId): string =>
    `${line}:${rule === 'unfilled-discovery' ? '' : column} ${rule}`;
  const rulesAt = new Set(findings.map((one) => placeOf(one, one.rule)));
  const told = new Set<string>();
  return findings.filter((one) => {
    if (saidBetter[one.rule]?.some((other) => rulesAt.has(placeOf(one, other))) === true) {
      return false;
    }
    const words = `${placeOf(one, one.rule)} ${one.message}`;
    return !told.has(words) && told.add(words);
  });
}
