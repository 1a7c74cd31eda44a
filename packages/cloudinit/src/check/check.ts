// Checks whether `corral up` accepts user-data. The result combines the findings of the original
// coreos-cloudinit validator with Corral's additional advice.
import { describeUnsupportedKind, parseUserData } from './parse.js';
import type { ParseOptions, UserData } from './parse.js';
import { splitLinesCached } from '../read/text-lines.js';
import { compareByPosition, findWordEnd } from './findings/findings.js';
import type { Finding } from './findings/findings.js';
import type { RuleId } from './findings/rules.js';

export type CheckResult = {
  readonly kind: UserData['kind'];
  /** True if no finding is an error, so that `corral up` accepts the file. */
  readonly isValid: boolean;
  /** Sorted by position, without duplicates. */
  readonly findings: readonly Finding[];
};

/**
 * Maps a rule to the rules that describe the same problem better. A finding is dropped if a better
 * rule reports the same position.
 */
const supersededBy: Partial<Record<RuleId, readonly RuleId[]>> = {
  'misplaced-key': ['unknown-key'],
  'discovery-url': ['unfilled-discovery', 'no-discovery'],
  'wrong-type': ['no-discovery'],
};

export function checkUserData(text: string, options: ParseOptions = {}): CheckResult {
  return checkParsedUserData(parseUserData(text, options), text);
}

/** Like `checkUserData`, for text that has already been parsed. */
export function checkParsedUserData(data: UserData, text: string): CheckResult {
  const lines = splitLinesCached(text);
  const findings = [...allFindings(data), ...rejectUnsupportedKind(data)].map((finding) => ({
    ...finding,
    // An unknown key makes Corral refuse to boot, whereas the original only warns.
    severity: finding.rule === 'unknown-key' ? ('error' as const) : finding.severity,
    endColumn: finding.endColumn ?? findWordEnd(lines[finding.line - 1] ?? '', finding.column),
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
  const sorted = [...data.findings, ...advice].sort(compareByPosition);
  const findings: Finding[] = [];
  // Only findings on the same line can be duplicates, so deduplicate line by line.
  for (let start = 0, end = 0; start < sorted.length; start = end) {
    while (end < sorted.length && sorted[end]?.line === sorted[start]?.line) end += 1;
    const sameLineFindings = sorted.slice(start, end);
    for (const finding of sameLineFindings.length === 1
      ? sameLineFindings
      : deduplicate(sameLineFindings))
      findings.push(finding);
  }
  return findings;
}

/** Reports an error for the kinds of user-data that CoreOS accepts but a Corral cluster does not. */
function rejectUnsupportedKind({ kind }: UserData): readonly Finding[] {
  const descriptions = { script: 'a script', ignition: 'an Ignition config', empty: 'empty' };
  if (kind === 'cloud-config' || kind === 'error') return [];
  const hints = {
    script: 'install it with write_files, and run it from a unit',
    ignition: 'convert it to users, write_files and coreos, after a #cloud-config line',
    empty: 'a cloud-config begins with the line #cloud-config',
  };
  const message = describeUnsupportedKind(descriptions[kind]);
  const location = { line: 1, column: 1, referenceLine: 1 };
  return [{ rule: 'no-cloud-config', severity: 'error', ...location, message, hint: hints[kind] }];
}

function deduplicate(findings: readonly Finding[]): Finding[] {
  // Match 'unfilled-discovery' findings by line and ignore the column. Such a finding points at the
  // URL, whereas the finding that it supersedes points at the key.
  const toLocationKey = ({ line, column }: Finding, rule: RuleId): string =>
    `${line}:${rule === 'unfilled-discovery' ? '' : column} ${rule}`;
  const locationKeys = new Set(findings.map((finding) => toLocationKey(finding, finding.rule)));
  const seen = new Set<string>();
  return findings.filter((finding) => {
    if (
      supersededBy[finding.rule]?.some((betterRule) =>
        locationKeys.has(toLocationKey(finding, betterRule)),
      ) === true
    ) {
      return false;
    }
    const messageKey = `${toLocationKey(finding, finding.rule)} ${finding.message}`;
    return !seen.has(messageKey) && seen.add(messageKey);
  });
}
