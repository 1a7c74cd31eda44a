// All that is to say about one user-data, as `corral up` takes it: what the original reports, and advice.
import { parseUserData } from './parse.js';
import type { ParseOptions, UserData } from './parse.js';
import { textLines } from '../read/text-lines.js';
import { byPlace, endOfWord } from './findings.js';
import type { Finding } from './findings.js';
import type { RuleId } from './rules.js';

export type Check = {
  readonly kind: UserData['kind'];
  /** `corral up` takes it: no finding is an error. */
  readonly isValid: boolean;
  /** By place, each matter once. */
  readonly findings: readonly Finding[];
};

/** Rules whose findings are left out where one of the others has a finding at the same place. */
const saidBetter: Partial<Record<RuleId, readonly RuleId[]>> = {
  'misplaced-key': ['unknown-key'],
  'discovery-url': ['unfilled-discovery', 'no-discovery'],
  'wrong-type': ['no-discovery'],
};

export function checkUserData(text: string, options: ParseOptions = {}): Check {
  return checkParsed(parseUserData(text, options), text);
}

/** The same for a text that is parsed already. */
export function checkParsed(data: UserData, text: string): Check {
  const lines = textLines(text);
  const findings = [...allFindings(data), ...foreign(data)].map((one) => ({
    ...one,
    // An unknown key stops a boot, where the original only warns.
    severity: one.rule === 'unknown-key' ? ('error' as const) : one.severity,
    endColumn: one.endColumn ?? endOfWord(lines[one.line - 1] ?? '', one.column),
  }));
  return {
    kind: data.kind,
    isValid: !findings.some(({ severity }) => severity === 'error'),
    findings,
  };
}

/** The original's findings and advice: by place, each matter once. */
export function allFindings(data: UserData): readonly Finding[] {
  const advice = data.kind === 'cloud-config' ? data.advice : [];
  const sorted = [...data.findings, ...advice].sort(byPlace);
  const all: Finding[] = [];
  // Only those of one line can be about the same matter.
  for (let begin = 0, end = 0; begin < sorted.length; begin = end) {
    while (end < sorted.length && sorted[end]?.line === sorted[begin]?.line) end += 1;
    const ofLine = sorted.slice(begin, end);
    for (const one of ofLine.length === 1 ? ofLine : withoutDoubles(ofLine)) all.push(one);
  }
  return all;
}

/** CoreOS takes these, and a cluster of Corral does not. */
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
  // One is about the key of a discovery address, the other about its value.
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
