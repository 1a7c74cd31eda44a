// The resource limits and priorities of a service's programs, set by Limit…=, Nice=,
// OOMScoreAdjust= and IOScheduling…=. A shell applies them to itself and then execs the program.
// (systemd.exec(5), PROCESS PROPERTIES, SCHEDULING)
import { readFileSync } from 'node:fs';
import { parseTimeSpan } from '../files/unit-file.js';
import type { OptionValues } from './option-values.js';

type LimitUnit = 'count' | 'bytes' | 'seconds' | 'microseconds';
type Limit = {
  readonly kind: LimitUnit;
  /** The label in /proc/self/limits. */ readonly label: string;
};

/** Keyed by the option name without its Limit prefix. prlimit(1) uses the same names. */
const limits: Readonly<Record<string, Limit>> = {
  AS: { kind: 'bytes', label: 'Max address space' },
  CORE: { kind: 'bytes', label: 'Max core file size' },
  CPU: { kind: 'seconds', label: 'Max cpu time' },
  DATA: { kind: 'bytes', label: 'Max data size' },
  FSIZE: { kind: 'bytes', label: 'Max file size' },
  LOCKS: { kind: 'count', label: 'Max file locks' },
  MEMLOCK: { kind: 'bytes', label: 'Max locked memory' },
  MSGQUEUE: { kind: 'bytes', label: 'Max msgqueue size' },
  NICE: { kind: 'count', label: 'Max nice priority' },
  NOFILE: { kind: 'count', label: 'Max open files' },
  NPROC: { kind: 'count', label: 'Max processes' },
  RSS: { kind: 'bytes', label: 'Max resident set' },
  RTPRIO: { kind: 'count', label: 'Max realtime priority' },
  RTTIME: { kind: 'microseconds', label: 'Max realtime timeout' },
  SIGPENDING: { kind: 'count', label: 'Max pending signals' },
  STACK: { kind: 'bytes', label: 'Max stack size' },
};
export const limitOptions = Object.keys(limits).map((name) => `Limit${name}`);

/** The I/O scheduling classes. IOSchedulingClass= accepts a name or its index in this list. */
const schedulingClasses = ['none', 'realtime', 'best-effort', 'idle'];

/**
 * Returns the shell commands that apply the limits and priorities to the shell's own process, or
 * undefined if the unit sets none.
 */
export function readSetupScript(values: OptionValues): string | undefined {
  const lines = Object.entries(limits).flatMap(([name, limit]) => {
    const range = readLimit(`Limit${name}`, limit, values);
    return range === undefined ? [] : [`prlimit --pid $$ --${name.toLowerCase()}=${range}`];
  });
  const nice = values.integer('Nice', -20, 19);
  if (nice !== undefined) lines.push(`renice -n ${nice} -p $$ >/dev/null`);
  const score = values.integer('OOMScoreAdjust', -1000, 1000);
  if (score !== undefined) lines.push(`echo ${score} >/proc/$$/oom_score_adj`);
  const level = values.integer('IOSchedulingPriority', 0, 7);
  const parse = (text: string): number | undefined => {
    const number = /^[0-3]$/.test(text) ? Number(text) : schedulingClasses.indexOf(text);
    return number < 0 ? undefined : number;
  };
  const ioClass = values.parseWith('IOSchedulingClass', parse, schedulingClasses.join(', '));
  if (ioClass !== undefined || level !== undefined) {
    const hasLevels = ioClass !== 0 && ioClass !== 3;
    const levelFlag = hasLevels ? ` -n ${level ?? 4}` : '';
    lines.push(`ionice -c ${ioClass ?? 2}${levelFlag} -p $$`);
  }
  return lines.length === 0 ? undefined : lines.join('\n');
}

/**
 * Parses a Limit…= option into "soft:hard" for prlimit. Both values are capped at the hard limit of
 * the user who runs the node.
 */
function readLimit(key: string, limit: Limit, values: OptionValues): string | undefined {
  const expected = 'a number, infinity, or two of them as in 1024:4096';
  const parse = (text: string): readonly (number | undefined)[] | undefined => {
    const parts = text.split(':').map((part) => parseAmount(part, limit.kind));
    return parts.length > 2 || parts.includes(undefined) ? undefined : parts;
  };
  const amounts = values.parseWith(key, parse, expected);
  if (amounts === undefined) return undefined;
  const [soft = 0, hard = soft] = amounts;
  const max = hardLimit(limit.label);
  if (hard > max || soft > max) {
    values.warn(key, `is lowered to ${max}: that is the limit of the user who runs the node`);
  }
  const format = (amount: number): string =>
    Math.min(amount, max) === Infinity ? 'unlimited' : String(Math.min(amount, max));
  return `${format(soft)}:${format(hard)}`;
}

function parseAmount(text: string, kind: LimitUnit): number | undefined {
  if (text === 'infinity') return Infinity;
  if (kind === 'seconds' || kind === 'microseconds') {
    // A number without a unit is in seconds for LimitCPU=, and in microseconds for LimitRTTIME=.
    const ms = parseTimeSpan(text, kind === 'seconds' ? 1_000 : 0.001);
    if (ms === undefined) return undefined;
    return kind === 'seconds' ? Math.ceil(ms / 1_000) : Math.round(ms * 1_000);
  }
  if (kind === 'count') return /^\d+$/.test(text) ? Number(text) : undefined;
  const [, number, unit = ''] = /^(\d+(?:\.\d+)?)\s*([BKMGTPE]?)$/.exec(text) ?? [];
  if (number === undefined) return undefined;
  return Math.floor(Number(number) * 1024 ** 'BKMGTPE'.indexOf(unit));
}

function hardLimit(label: string): number {
  try {
    const line = readFileSync('/proc/self/limits', 'utf8')
      .split('\n')
      .find((entry) => entry.startsWith(label));
    const hard = line?.slice(label.length).trim().split(/\s+/)[1];
    return hard === undefined || hard === 'unlimited' ? Infinity : Number(hard);
  } catch {
    return Infinity;
  }
}
