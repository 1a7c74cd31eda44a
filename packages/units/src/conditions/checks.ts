// The Condition… and Assert… checks that a process node supports. (systemd.unit(5), CONDITIONS AND
// ASSERTS)
import {
  accessSync,
  constants,
  existsSync,
  lstatSync,
  readFileSync,
  readdirSync,
  statSync,
} from 'node:fs';
import { availableParallelism, release, totalmem } from 'node:os';
import { matchesBelow, patternOf } from '../files/glob.js';
import { readNodeFile } from '../files/limited.js';
import { isThere, resolveBelow } from '../files/rooted.js';
import { parseBoolean } from '../files/unit-file.js';
import { isFirstBoot } from './first-boot.js';

type Asked = {
  /** The host path of `subject`, if `subject` is a path. */
  readonly place: string;
  readonly subject: string;
  readonly root: string;
  readonly hostname: string;
};
type Check = {
  readonly holds: (asked: Asked) => boolean;
  /** Describes the outcome for a message. `verb` is "is" or "is not". */
  readonly says: (subject: string, is: string) => string;
};

/** Keyed by the option name without its Condition or Assert prefix. */
export const checks: ReadonlyMap<string, Check> = new Map<string, Check>([
  ['PathExists', ofPlace('there', isThere)],
  ['PathExistsGlob', ofPlace('there', (_, { root, subject }) => isLike(root, subject))],
  ['PathIsDirectory', ofPlace('a directory', (place) => statSync(place).isDirectory())],
  ['PathIsSymbolicLink', ofPlace('a symbolic link', (_, asked) => isLink(asked))],
  ['PathIsMountPoint', ofPlace('a mount point', isMountPoint)],
  ['FileNotEmpty', ofPlace('a non-empty file', (place) => statSync(place).size > 0)],
  [
    'FileIsExecutable',
    ofPlace('an executable file', (place) => (statSync(place).mode & 0o111) !== 0),
  ],
  ['DirectoryNotEmpty', ofPlace('a non-empty directory', (place) => readdirSync(place).length > 0)],
  ['Host', ofFact('the host name', (subject, { hostname }) => hostname === subject)],
  // A node's manager counts as root, regardless of which user runs the cluster.
  ['User', ofFact('the user', (subject) => ['root', '0', '@system'].includes(subject))],
  ['Group', ofFact('the group', (subject) => ['root', '0'].includes(subject))],
  ['Architecture', ofFact('the architecture', isArchitecture)],
  // Report a container, as Docker nodes do. Neither kind of node has its own hardware or kernel.
  [
    'Virtualization',
    ofFact('the virtualization', (text) => text === 'container' || parseBoolean(text) === true),
  ],
  ['KernelCommandLine', ofFact('an argument on the kernel command line', isKernelWord)],
  ['ACPower', ofTruth('the machine', 'on AC power', hasMains)],
  ['FirstBoot', ofTruth('this', 'the first boot of the node', isFirstBoot)],
  ['PathIsReadWrite', ofPlace('writable', isWritable)],
  ['PathIsSocket', ofPlace('a socket', (place) => statSync(place).isSocket())],
  // Disk encryption happens below the layer that a node can see.
  ['PathIsEncrypted', ofPlace('encrypted', () => false)],
  ['KernelVersion', ofFact('the kernel version', (text) => isVersion(release(), text))],
  ['KernelModuleLoaded', ofFact('a loaded kernel module', isModule)],
  ['Memory', ofFact('the memory', (text) => compare(totalmem(), text, parseBytes))],
  ['CPUs', ofFact('the number of CPUs', (text) => compare(availableParallelism(), text, Number))],
  ['Environment', ofFact('a variable of the manager', () => false)],
  ['Capability', ofFact('a capability of the node', (name) => ownCapabilities.has(name))],
  ['Security', ofFact('a security technology of the node', () => false)],
  ['ControlGroupController', ofFact('a controller of the node', (text) => text === 'v2')],
  ['OSRelease', ofFact('in os-release', (text, { root }) => isRelease(text, root))],
  ['MemoryPressure', ofFact('the limit of memory pressure', (text) => isCalm('memory', text))],
  ['CPUPressure', ofFact('the limit of CPU pressure', (text) => isCalm('cpu', text))],
  ['IOPressure', ofFact('the limit of I/O pressure', (text) => isCalm('io', text))],
]);

/** Checks that systemd supports, but that cannot be evaluated on a process node. */
export const uncheckable: ReadonlySet<string> = new Set(
  'NeedsUpdate Version CPUFeature Credential Firmware Null'.split(' '),
);

function ofPlace(what: string, holds: (place: string, asked: Asked) => boolean): Check {
  return {
    holds: (asked) => holds(asked.place, asked),
    says: (subject, is) => `${subject} ${is} ${what}`,
  };
}

function ofFact(what: string, holds: (subject: string, asked: Asked) => boolean): Check {
  return {
    holds: (asked) => holds(asked.subject, asked),
    says: (subject, is) => `${what} ${is} ${subject}`,
  };
}

/** A check whose subject is a boolean, which must equal the result of `isTrue`. */
function ofTruth(who: string, what: string, isSo: (root: string) => boolean): Check {
  return {
    holds: ({ subject, root }) => parseBoolean(subject) === isSo(root),
    says: (subject, is) =>
      `${who} ${(is === 'is') === parseBoolean(subject) ? 'is' : 'is not'} ${what}`,
  };
}

/**
 * Whether `path` is in a directory of programs or their support files. These come from the host if
 * the node lacks them.
 */
export function isOfMachine(path: string): boolean {
  return /^\/(usr|bin|sbin|lib\w*)\//.test(path);
}

function isLike(root: string, pattern: string): boolean {
  return matchesBelow(root, pattern) || (isOfMachine(pattern) && matchesBelow('/', pattern));
}

function isLink({ root, subject }: Asked): boolean {
  const below = resolveBelow(root, subject, { followLast: false });
  const place = isThere(below) || !isOfMachine(subject) ? below : subject;
  return lstatSync(place).isSymbolicLink();
}

function isMountPoint(place: string, { subject }: Asked): boolean {
  if (/^\/+(|proc|sys|dev)\/*$/.test(subject)) return true;
  return statSync(place).dev !== statSync(`${place}/..`).dev;
}

function isArchitecture(subject: string): boolean {
  const names: Readonly<Record<string, string>> = { x64: 'x86-64', ia32: 'x86', ppc64: 'ppc64-le' };
  return subject === 'native' || subject === (names[process.arch] ?? process.arch);
}

function isKernelWord(subject: string): boolean {
  const words = readFileSync('/proc/cmdline', 'utf8').trim().split(/\s+/);
  return words.some((word) => word === subject || word.startsWith(`${subject}=`));
}

/** A machine that reports no AC adapter counts as being on AC power. */
function hasMains(): boolean {
  const folder = '/sys/class/power_supply';
  if (!isThere(folder)) return true;
  const read = (name: string, file: string): string =>
    readFileSync(`${folder}/${name}/${file}`, 'utf8').trim();
  const mains = readdirSync(folder).filter((name) => read(name, 'type') === 'Mains');
  return mains.length === 0 || mains.some((name) => read(name, 'online') === '1');
}

/** The capabilities available to a node's units, which are the same as in a container. */
const ownCapabilities = new Set(
  (
    'CHOWN DAC_OVERRIDE FOWNER FSETID KILL SETGID SETUID SETPCAP NET_BIND_SERVICE NET_RAW SYS_CHROOT ' +
    'MKNOD AUDIT_WRITE SETFCAP'
  )
    .split(' ')
    .map((name) => `CAP_${name}`),
);

function isWritable(place: string): boolean {
  accessSync(place, constants.W_OK);
  return true;
}

function isModule(name: string): boolean {
  return existsSync(`/sys/module/${name.replaceAll('-', '_')}`);
}

/** `text` is a glob pattern or a list of comparisons such as ">=4.2 <6". All of them must hold. */
function isVersion(version: string, text: string): boolean {
  return text.split(/\s+(?=[<>=!*\w])/).every((word) => {
    const [, operator = '', wanted = ''] = /^(<=|>=|<|>|==?|!=)?\s*(.*)$/.exec(word) ?? [];
    if (operator === '') return patternOf(wanted).test(version);
    const order = new Intl.Collator('en', { numeric: true }).compare(version, wanted);
    return isOrdered(order, operator);
  });
}

/** The default operator is ">=". */
function compare(amount: number, text: string, parse: (text: string) => number): boolean {
  const [, operator = '>=', wanted = ''] = /^(<=|>=|<|>|==?|!=)?\s*(.*)$/.exec(text) ?? [];
  return isOrdered(amount - parse(wanted), operator);
}

function isOrdered(order: number, operator: string): boolean {
  switch (operator) {
    case '<':
      return order < 0;
    case '<=':
      return order <= 0;
    case '>':
      return order > 0;
    case '>=':
      return order >= 0;
    case '!=':
      return order !== 0;
    default:
      return order === 0;
  }
}

function parseBytes(text: string): number {
  const [, number = '', unit = ''] = /^([\d.]+)\s*([KMGT]?)B?$/.exec(text) ?? [];
  return Number(number) * 1024 ** ' KMGT'.indexOf(unit || ' ');
}

/** `text` lists comparisons such as "ID=coreos" or "VERSION_ID>=12". All of them must hold. */
function isRelease(text: string, root: string): boolean {
  const place = ['/etc/os-release', '/usr/lib/os-release']
    .map((path) => resolveBelow(root, path))
    .find((path) => existsSync(path));
  if (place === undefined) return false;
  const lines = readNodeFile(place, 'os-release').toString().split('\n');
  return text.split(/\s+/).every((word) => {
    const [, key = '', operator = '', wanted = ''] =
      /^(\w+)(<=|>=|<|>|==?|!=)(.*)$/.exec(word) ?? [];
    const line = lines.find((one) => one.startsWith(`${key}=`)) ?? `${key}=`;
    const value = line.slice(key.length + 1).replace(/^(["'])(.*)\1$/, '$2');
    if (operator === '=') return value === wanted;
    return isOrdered(new Intl.Collator('en', { numeric: true }).compare(value, wanted), operator);
  });
}

/**
 * `text` is a limit such as "20%" or "20%/1min". The share of that period in which tasks stalled on
 * the resource must not exceed it. (proc(5))
 */
function isCalm(what: string, text: string): boolean {
  const spans: Readonly<Record<string, string>> = {
    '10s': 'avg10',
    '1min': 'avg60',
    '5min': 'avg300',
  };
  const [, limit = '', span = '5min'] = /^(?:.*:)?([\d.]+)%(?:\/(\w+))?$/.exec(text) ?? [];
  try {
    const lines = readFileSync(`/proc/pressure/${what}`, 'utf8').split('\n');
    const line = lines.find((one) => one.startsWith(what === 'cpu' ? 'some' : 'full')) ?? '';
    const average = new RegExp(`${spans[span] ?? 'avg300'}=([\\d.]+)`).exec(line)?.[1];
    return Number(average ?? 0) <= Number(limit);
  } catch {
    // Like systemd, assume no pressure if the kernel does not report it.
    return true;
  }
}
