// Finds the problems in a unit's text that systemd would ignore or reject, each with its line. The
// checks do not depend on the machine. The limits of process nodes are reported by
// known-options.ts.
import { nearestName } from '@corral/kit';
import { parseCalendar } from '../calendar/calendar.js';
import { Unit, UnitError, parseTimeSpan, parseUnitFile } from '../files/unit-file.js';
import type { Assignment } from '../files/unit-file.js';
import { typeOf } from '../files/unit-name.js';
import { splitWords } from './command-line.js';
import {
  ignoredNames,
  isCheck,
  isKnownCheck,
  placeOfOption,
  sectionsOf,
  unknownSection,
} from './known-options.js';
import type { Sections } from './known-options.js';
import {
  actions,
  foreignSections,
  former,
  heeded,
  ignored,
  ofServicesAlone,
  refused,
} from './option-names.js';
import { readService } from './service.js';

export type UnitFlaw = {
  readonly kind: 'line' | 'option' | 'value' | 'command';
  /** One-based. */
  readonly line: number;
  /** The part of the line that the problem refers to, or empty for the whole line. */
  readonly part: string;
  readonly message: string;
  readonly hint?: string;
};

/** A text with more problems than this is hardly a unit, and each problem costs a search. */
const flawsMax = 20;

/**
 * Pass `isComplete` as false for a drop-in or a unit that has drop-ins, because missing options may
 * be set in another file.
 */
export function checkUnitText(name: string, text: string, isWhole: boolean): readonly UnitFlaw[] {
  const flaws: UnitFlaw[] = [];
  let assignments: readonly Assignment[];
  try {
    assignments = parseUnitFile(text, '', (_, remark) => {
      if (remark !== undefined) flaws.push({ kind: 'line', part: '', ...remark });
    });
  } catch (error) {
    if (!(error instanceof UnitError)) throw error;
    const { line, why } = error.details as { readonly line: number; readonly why: string };
    const hint = 'systemd rejects the whole unit';
    return [{ kind: 'line', line, part: '', message: why, hint }];
  }
  const type = typeOf(name);
  const sections = knownSections(type);
  // systemd-networkd files have different options.
  if (sections === undefined) return flaws.slice(0, flawsMax);
  const add = (more: readonly UnitFlaw[]): void => void flaws.push(...more.slice(0, flawsMax));
  const told = new Set<string>();
  for (const one of assignments) {
    if (flaws.length >= flawsMax) break;
    if (one.section.startsWith('X-') || one.key.startsWith('X-')) continue;
    if (sections[one.section] !== undefined) add(flawsOf(one, sections));
    else if (!told.has(one.section)) {
      flaws.push(sectionFlaw(one.section, text, unknownSection(one.section, type, sections)));
      told.add(one.section);
    }
  }
  const unit = new Unit(name, assignments);
  if (type === 'service') add(valuesOf(unit));
  // Skip this after an unknown section, because ExecStart= may be in a misspelled [Service].
  if (type === 'service' && isWhole && told.size === 0) add(missing(unit, text));
  if (type === 'timer') add(timesOf(assignments));
  if (type === 'mount') add(misnamed(unit));
  return flaws.slice(0, flawsMax);
}

function sectionFlaw(section: string, text: string, message: string): UnitFlaw {
  const part = `[${section}]`;
  const line = text.split(/\r?\n/).findIndex((one) => one.trim() === part) + 1;
  const near = nearestName(section, ['Unit', 'Service', 'Install']);
  const flaw = { kind: 'option', line: Math.max(1, line), part, message } as const;
  return near === undefined ? flaw : { ...flaw, hint: `did you mean [${near}]?` };
}

function knownSections(type: string): Sections | undefined {
  if (['network', 'netdev', 'link'].includes(type)) return undefined;
  const own = Object.entries(foreignSections).find(([name]) => name.toLowerCase() === type);
  return { ...sectionsOf(type), ...(own === undefined ? {} : { [own[0]]: own[1] }) };
}

function flawsOf(one: Assignment, sections: Sections): readonly UnitFlaw[] {
  const { section, key, line } = one;
  const flaw = (message: string, hint?: string): readonly UnitFlaw[] => [
    { kind: 'option', line, part: key, message, ...(hint === undefined ? {} : { hint }) },
  ];
  if (isCheck(section, key)) {
    if (isKnownCheck(key.replace(/^(Condition|Assert)/, ''))) return [];
    return flaw(`${key}= is ignored: systemd has no such condition`);
  }
  if (!isKnown(one, sections)) {
    const place = placeOfOption(key, sections);
    const message = `${key}= in [${section}] is ignored: ${place ?? 'systemd has no such option'}`;
    const near = place ?? nearestName(key, [...(sections[section] ?? [])]);
    return flaw(
      message,
      near === undefined || near === place ? undefined : `did you mean ${near}=?`,
    );
  }
  if (section === 'Service' && /^Exec[A-Z]/.test(key)) return commandFlaws(one);
  if (section === 'Service' && key === 'Environment') return environmentFlaws(one);
  return ignoredNames(one).map(({ name, message }) => ({
    kind: 'value',
    line,
    part: name,
    message,
  }));
}

function isKnown({ section, key }: Assignment, sections: Sections): boolean {
  if (sections[section]?.has(key) === true) return true;
  if ([ignored, actions, refused, former].some((options) => options.has(key))) return true;
  const hasPrograms = !['Unit', 'Install', 'Service', 'Timer', 'Path'].includes(section);
  return hasPrograms && heeded.Service.has(key) && !ofServicesAlone.has(key);
}

function wordsOf(value: string): readonly string[] | undefined {
  try {
    return splitWords(value);
  } catch {
    return undefined;
  }
}

function commandFlaws({ key, value, line }: Assignment): readonly UnitFlaw[] {
  const words = wordsOf(value);
  if (words === undefined) return [openQuote(key, line)];
  const [first = ''] = words;
  const program = first.replace(/^[-@:+!]+/, '');
  if (value === '' || /^[/%]/.test(program)) return shellSyntax(key, line, words);
  const flaw = { kind: 'command', line, part: first } as const;
  if (program === '') {
    const message = `${key}= does not specify a program`;
    return [{ ...flaw, message, hint: `remove the space after "${first}"` }];
  }
  const message = `${key}= does not start with an absolute path, which CoreOS requires`;
  const isName = /^[\w.-]+$/.test(program);
  const hint = program.startsWith('$')
    ? 'the program cannot be a variable: use /bin/sh -c'
    : isName
      ? `write /usr/bin/${program}, if it is installed there`
      : 'start the path with "/"';
  return [{ ...flaw, message, hint }];
}

const shell = /(?:^|\/)(?:ba|da|a|z|k)?sh$/;

/** Redirections, pipes and `$(...)` reach the program literally, unless the command line runs a shell. */
function shellSyntax(key: string, line: number, words: readonly string[]): readonly UnitFlaw[] {
  const found = words.find(
    (word) => /^(?:\|\|?|&&?|<|\d?>>?(?:&\d)?)$/.test(word) || /(?:^|[^\\$])\$\(|`/.test(word),
  );
  if (found === undefined || words.some((word) => shell.test(word))) return [];
  const part = found.split(/\s/, 1)[0] ?? '';
  const message = `systemd does not use a shell: "${found}" is passed to the program literally`;
  return [{ kind: 'command', line, part, message, hint: `write ${key}=/bin/sh -c '...'` }];
}

function openQuote(key: string, line: number): UnitFlaw {
  const message = `a quote in ${key}= is never closed`;
  const hint = 'to continue a value on the next line, end the line with a backslash';
  return { kind: 'command', line, part: '', message, hint };
}

function environmentFlaws({ key, value, line }: Assignment): readonly UnitFlaw[] {
  const words = wordsOf(value);
  if (words === undefined) return [openQuote(key, line)];
  const bad = words.find((word) => !/^([A-Za-z_]\w*=|%)/.test(word));
  if (bad === undefined) return [];
  const message = `"${bad}" in Environment= is ignored: it is not NAME=VALUE`;
  const hint = 'quote the whole assignment if the value contains spaces: "NAME=a b"';
  return [{ kind: 'value', line, part: bad.split('=', 1)[0] ?? '', message, hint }];
}

/** Environment= has its own check, and systemd supports more I/O targets than a process node does. */
const judgedElsewhere = /^(Environment|Standard(Input|Output|Error))$/;
/** `checkServiceValues` does not cover commands, or options outside [Service] other than the start limits. */
const hasNoValue = ({ section, key }: Assignment): boolean =>
  section === 'Service' ? key.startsWith('Exec') : !key.startsWith('StartLimit');

/** Reports the values that systemd would ignore. */
function valuesOf(unit: Unit): readonly UnitFlaw[] {
  if (unit.assignments.every(hasNoValue)) return [];
  const flaws: UnitFlaw[] = [];
  try {
    readService(unit, (_, remark) => {
      if (remark === undefined || judgedElsewhere.test(remark.key ?? '')) return;
      const { line, message, key = '' } = remark;
      flaws.push({ kind: 'value', line, part: key, message });
    });
  } catch (error) {
    // Commands are checked separately, and an option that only process nodes reject is not a problem.
    if (!(error instanceof UnitError)) throw error;
  }
  return flaws;
}

/** Reports invalid timer values. Skips values with a variable, which is substituted later. */
function timesOf(assignments: readonly Assignment[]): readonly UnitFlaw[] {
  return assignments.flatMap(({ section, key, value, line }): UnitFlaw[] => {
    if (section !== 'Timer' || value === '' || /[%$]/.test(value)) return [];
    const isCalendar = key === 'OnCalendar';
    if (!isCalendar && !/^On\w+Sec$/.test(key)) return [];
    if ((isCalendar ? parseCalendar(value) : parseTimeSpan(value)) !== undefined) return [];
    const message = `${key}=${value} is ignored: it is not a valid systemd time`;
    const hint = `write a time such as ${isCalendar ? 'daily or Mon..Fri 8:00' : '5 or 1min 30s'}`;
    return [{ kind: 'value', line, part: value, message, hint }];
  });
}

/** Reports a missing or repeated ExecStart=, for which systemd rejects the service. Needs the complete unit. */
function missing(unit: Unit, text: string): readonly UnitFlaw[] {
  const starts = unit.list('Service', 'ExecStart');
  const type = unit.get('Service', 'Type');
  const second = starts[1];
  if (second !== undefined && type !== 'oneshot') {
    const message = 'systemd allows a second ExecStart= only with Type=oneshot';
    const hint = 'use ExecStartPre= for the earlier commands, or set Type=oneshot';
    return [{ kind: 'command', line: second.line, part: second.key, message, hint }];
  }
  const isOther = unit.get('Unit', 'SuccessAction') !== undefined;
  const stops = unit.list('Service', 'ExecStop');
  if (starts.length > 0 || isOther || (type === 'oneshot' && stops.length > 0)) return [];
  const header = text.split(/\r?\n/).findIndex((line) => line.trim() === '[Service]');
  const message = 'this service has no ExecStart=, so systemd rejects it';
  return [{ kind: 'command', line: Math.max(0, header) + 1, part: '', message }];
}

/** A mount unit must be named after its mount point. */
function misnamed(unit: Unit): readonly UnitFlaw[] {
  const where = unit.list('Mount', 'Where').at(-1);
  if (where === undefined || /[%$]/.test(where.value)) return [];
  const name = `${escapePath(where.value)}.mount`;
  if (name === unit.name) return [];
  const message = `systemd rejects this unit: the mount unit for ${where.value} must be named ${name}`;
  return [{ kind: 'value', line: where.line, part: where.value, message }];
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
