// Lints a unit's text for anything that systemd would ignore or reject. The checks do not depend on
// the machine. Valid options that process nodes cannot support are reported by known-options.ts
// instead.
import { nearestName } from '@corral/kit';
import { parseCalendar } from '../calendar/calendar.js';
import { Unit, UnitError, parseTimeSpan, parseUnitFile } from '../files/unit-file.js';
import type { Assignment } from '../files/unit-file.js';
import { unitType } from '../files/unit-name.js';
import { splitQuotedWords } from './command-line.js';
import {
  findInvalidUnitNames,
  isConditionOption,
  isKnownCondition,
  suggestOptionFix,
  sectionsForType,
  describeUnknownSection,
} from './known-options.js';
import type { Sections } from './known-options.js';
import {
  powerActionOptions,
  unsupportedSections,
  removedOptions,
  supportedOptions,
  ignorableOptions,
  serviceOnlyOptions,
  unsupportedOptions,
} from './option-names.js';
import { readService } from './service.js';

export type UnitProblem = {
  readonly kind: 'line' | 'option' | 'value' | 'command';
  /** One-based. */
  readonly line: number;
  /** The part of the line that the problem refers to, or empty for the whole line. */
  readonly part: string;
  readonly message: string;
  readonly hint?: string;
};

/**
 * The maximum number of problems to report. A text with more is probably not a unit file, and
 * suggesting a correction for each one is expensive.
 */
const problemsMax = 20;

/**
 * Returns the problems in a unit's text. Set `isComplete` to false for a drop-in, or for a unit
 * that has drop-ins, because a required option may then be in another file.
 */
export function checkUnitText(
  name: string,
  text: string,
  isComplete: boolean,
): readonly UnitProblem[] {
  const problems: UnitProblem[] = [];
  let assignments: readonly Assignment[];
  try {
    assignments = parseUnitFile(text, '', (_, ignoredLine) => {
      if (ignoredLine !== undefined) problems.push({ kind: 'line', part: '', ...ignoredLine });
    });
  } catch (error) {
    if (!(error instanceof UnitError)) throw error;
    const { line, why: reason } = error.details as { readonly line: number; readonly why: string };
    const hint = 'systemd rejects the whole unit';
    return [{ kind: 'line', line, part: '', message: reason, hint }];
  }
  const type = unitType(name);
  const sections = knownSections(type);
  // Do not check the options of systemd-networkd files, which differ from those of units.
  if (sections === undefined) return problems.slice(0, problemsMax);
  const add = (newProblems: readonly UnitProblem[]): void =>
    void problems.push(...newProblems.slice(0, problemsMax));
  const reportedSections = new Set<string>();
  for (const assignment of assignments) {
    if (problems.length >= problemsMax) break;
    if (assignment.section.startsWith('X-') || assignment.key.startsWith('X-')) continue;
    if (Object.hasOwn(sections, assignment.section)) add(checkAssignment(assignment, sections));
    else if (!reportedSections.has(assignment.section)) {
      problems.push(
        sectionProblem(
          assignment.section,
          text,
          describeUnknownSection(assignment.section, type, sections),
        ),
      );
      reportedSections.add(assignment.section);
    }
  }
  const unit = new Unit(name, assignments);
  if (type === 'service') add(checkServiceValues(unit));
  // Skip this after an unknown section, because ExecStart= may be in a misspelled [Service].
  if (type === 'service' && isComplete && reportedSections.size === 0)
    add(checkExecStart(unit, text));
  if (type === 'timer') add(checkTimerValues(assignments));
  if (type === 'mount') add(checkMountName(unit));
  return problems.slice(0, problemsMax);
}

function sectionProblem(section: string, text: string, message: string): UnitProblem {
  const part = `[${section}]`;
  const line = text.split(/\r?\n/).findIndex((textLine) => textLine.trim() === part) + 1;
  const suggestion = nearestName(section, ['Unit', 'Service', 'Install']);
  const problem = { kind: 'option', line: Math.max(1, line), part, message } as const;
  return suggestion === undefined ? problem : { ...problem, hint: `did you mean [${suggestion}]?` };
}

function knownSections(type: string): Sections | undefined {
  if (['network', 'netdev', 'link'].includes(type)) return undefined;
  const typeSection = Object.entries(unsupportedSections).find(
    ([name]) => name.toLowerCase() === type,
  );
  return {
    ...sectionsForType(type),
    ...(typeSection === undefined ? {} : { [typeSection[0]]: typeSection[1] }),
  };
}

function checkAssignment(assignment: Assignment, sections: Sections): readonly UnitProblem[] {
  const { section, key, line } = assignment;
  const problem = (message: string, hint?: string): readonly UnitProblem[] => [
    { kind: 'option', line, part: key, message, ...(hint === undefined ? {} : { hint }) },
  ];
  if (isConditionOption(section, key)) {
    if (isKnownCondition(key.replace(/^(Condition|Assert)/, ''))) return [];
    return problem(`${key}= is ignored: systemd has no such condition`);
  }
  if (!isKnownOption(assignment, sections)) {
    const correction = suggestOptionFix(key, sections);
    const message = `${key}= in [${section}] is ignored: ${correction ?? 'systemd has no such option'}`;
    const suggestion = correction ?? nearestName(key, [...(sections[section] ?? [])]);
    return problem(
      message,
      suggestion === undefined || suggestion === correction
        ? undefined
        : `did you mean ${suggestion}=?`,
    );
  }
  if (section === 'Service' && /^Exec[A-Z]/.test(key)) return checkCommand(assignment);
  if (section === 'Service' && key === 'Environment') return checkEnvironment(assignment);
  return findInvalidUnitNames(assignment).map(({ name, message }) => ({
    kind: 'value',
    line,
    part: name,
    message,
  }));
}

function isKnownOption({ section, key }: Assignment, sections: Sections): boolean {
  if (sections[section]?.has(key) === true) return true;
  if (
    [ignorableOptions, powerActionOptions, unsupportedOptions, removedOptions].some((options) =>
      options.has(key),
    )
  )
    return true;
  const runsPrograms = !['Unit', 'Install', 'Service', 'Timer', 'Path'].includes(section);
  return runsPrograms && supportedOptions.Service.has(key) && !serviceOnlyOptions.has(key);
}

function trySplitWords(value: string): readonly string[] | undefined {
  try {
    return splitQuotedWords(value);
  } catch {
    return undefined;
  }
}

function checkCommand({ key, value, line }: Assignment): readonly UnitProblem[] {
  const words = trySplitWords(value);
  if (words === undefined) return [unclosedQuoteProblem(key, line)];
  const [first = ''] = words;
  const program = first.replace(/^[-@:+!]+/, '');
  if (value === '' || /^[/%]/.test(program)) return checkShellSyntax(key, line, words);
  const problem = { kind: 'command', line, part: first } as const;
  if (program === '') {
    const message = `${key}= does not specify a program`;
    return [{ ...problem, message, hint: `remove the space after "${first}"` }];
  }
  const message = `${key}= does not start with an absolute path, which CoreOS requires`;
  const isBareName = /^[\w.-]+$/.test(program);
  const hint = program.startsWith('$')
    ? 'the program cannot be a variable: use /bin/sh -c'
    : isBareName
      ? `write /usr/bin/${program}, if it is installed there`
      : 'start the path with "/"';
  return [{ ...problem, message, hint }];
}

const shellPattern = /(?:^|\/)(?:ba|da|a|z|k)?sh$/;

/**
 * Warns about redirections, pipes and `$(...)` in a command that does not run a shell, because the
 * program would receive them as literal arguments.
 */
function checkShellSyntax(
  key: string,
  line: number,
  words: readonly string[],
): readonly UnitProblem[] {
  const shellWord = words.find(
    (word) => /^(?:\|\|?|&&?|<|\d?>>?(?:&\d)?)$/.test(word) || /(?:^|[^\\$])\$\(|`/.test(word),
  );
  if (shellWord === undefined || words.some((word) => shellPattern.test(word))) return [];
  const part = shellWord.split(/\s/, 1)[0] ?? '';
  const message = `systemd does not use a shell: "${shellWord}" is passed to the program literally`;
  return [{ kind: 'command', line, part, message, hint: `write ${key}=/bin/sh -c '...'` }];
}

function unclosedQuoteProblem(key: string, line: number): UnitProblem {
  const message = `a quote in ${key}= is never closed`;
  const hint = 'to continue a value on the next line, end the line with a backslash';
  return { kind: 'command', line, part: '', message, hint };
}

function checkEnvironment({ key, value, line }: Assignment): readonly UnitProblem[] {
  const words = trySplitWords(value);
  if (words === undefined) return [unclosedQuoteProblem(key, line)];
  const invalidWord = words.find((word) => !/^([A-Za-z_]\w*=|%)/.test(word));
  if (invalidWord === undefined) return [];
  const message = `"${invalidWord}" in Environment= is ignored: it is not NAME=VALUE`;
  const hint = 'quote the whole assignment if the value contains spaces: "NAME=a b"';
  return [{ kind: 'value', line, part: invalidWord.split('=', 1)[0] ?? '', message, hint }];
}

/**
 * The options that are excluded from value warnings. Environment= is checked separately. The
 * Standard… options have valid values that `readService` does not support, and would wrongly
 * report.
 */
const skippedOptionPattern = /^(Environment|Standard(Input|Output|Error))$/;
/**
 * Whether the assignment has no value to check. Only the StartLimit… options and the [Service]
 * options other than Exec… have one.
 */
const skipsValueCheck = ({ section, key }: Assignment): boolean =>
  section === 'Service' ? key.startsWith('Exec') : !key.startsWith('StartLimit');

/** Reports the values that systemd would ignore. */
function checkServiceValues(unit: Unit): readonly UnitProblem[] {
  if (unit.assignments.every(skipsValueCheck)) return [];
  const problems: UnitProblem[] = [];
  try {
    readService(unit, (_, ignoredLine) => {
      if (ignoredLine === undefined || skippedOptionPattern.test(ignoredLine.key ?? '')) return;
      const { line, message, key = '' } = ignoredLine;
      problems.push({ kind: 'value', line, part: key, message });
    });
  } catch (error) {
    // Ignore `UnitError`. It means either a bad command, which `checkCommand` reports, or an option
    // that is valid but unsupported on process nodes.
    if (!(error instanceof UnitError)) throw error;
  }
  return problems;
}

/** Reports invalid timer values. Skips values with a variable, which is substituted later. */
function checkTimerValues(assignments: readonly Assignment[]): readonly UnitProblem[] {
  return assignments.flatMap(({ section, key, value, line }): UnitProblem[] => {
    if (section !== 'Timer' || value === '' || /[%$]/.test(value)) return [];
    const isCalendar = key === 'OnCalendar';
    if (!isCalendar && !/^On\w+Sec$/.test(key)) return [];
    if ((isCalendar ? parseCalendar(value) : parseTimeSpan(value)) !== undefined) return [];
    const message = `${key}=${value} is ignored: it is not a valid systemd time`;
    const hint = `write a time such as ${isCalendar ? 'daily or Mon..Fri 8:00' : '5 or 1min 30s'}`;
    return [{ kind: 'value', line, part: value, message, hint }];
  });
}

/**
 * Reports a missing or duplicate ExecStart=, which makes systemd reject the service. `unit` must
 * include all drop-ins.
 */
function checkExecStart(unit: Unit, text: string): readonly UnitProblem[] {
  const startCommands = unit.list('Service', 'ExecStart');
  const type = unit.get('Service', 'Type');
  const second = startCommands[1];
  if (second !== undefined && type !== 'oneshot') {
    const message = 'systemd allows a second ExecStart= only with Type=oneshot';
    const hint = 'use ExecStartPre= for the earlier commands, or set Type=oneshot';
    return [{ kind: 'command', line: second.line, part: second.key, message, hint }];
  }
  const hasSuccessAction = unit.get('Unit', 'SuccessAction') !== undefined;
  const stopCommands = unit.list('Service', 'ExecStop');
  if (
    startCommands.length > 0 ||
    hasSuccessAction ||
    (type === 'oneshot' && stopCommands.length > 0)
  )
    return [];
  const header = text.split(/\r?\n/).findIndex((line) => line.trim() === '[Service]');
  const message = 'this service has no ExecStart=, so systemd rejects it';
  return [{ kind: 'command', line: Math.max(0, header) + 1, part: '', message }];
}

/** Checks that a mount unit is named after its mount point, as systemd requires. */
function checkMountName(unit: Unit): readonly UnitProblem[] {
  const whereOption = unit.list('Mount', 'Where').at(-1);
  if (whereOption === undefined || /[%$]/.test(whereOption.value)) return [];
  const name = `${escapePath(whereOption.value)}.mount`;
  if (name === unit.name) return [];
  const message = `systemd rejects this unit: the mount unit for ${whereOption.value} must be named ${name}`;
  return [{ kind: 'value', line: whereOption.line, part: whereOption.value, message }];
}

/** Escapes a path like `systemd-escape --path`. */
function escapePath(path: string): string {
  const parts = path.split('/').filter((part) => part !== '');
  if (parts.length === 0) return '-';
  const escape = (char: string): string =>
    [...Buffer.from(char)].map((byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('');
  return parts
    .map((part) => part.replace(/[^\w:.]/gu, escape))
    .join('-')
    .replace(/^\./, escape);
}
