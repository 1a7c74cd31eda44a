// The Condition… and Assert… checks that are supported on process nodes, which run as host
// processes without systemd. (systemd.unit(5), CONDITIONS AND ASSERTS)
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
import { globMatchesInRoot, globToRegExp } from '../files/glob.js';
import { readFileWithLimit } from '../files/size-limit.js';
import { pathExists, resolveInRoot } from '../files/root-paths.js';
import { parseBoolean } from '../files/unit-file.js';
import { isFirstBoot } from './first-boot.js';
import type { BindMount } from '../files/root-paths.js';

type CheckInput = {
  /** Where `subject` is located on the host. Only meaningful for checks whose subject is a path. */
  readonly hostPath: string;
  readonly subject: string;
  readonly root: string;
  readonly mounts?: readonly BindMount[] | undefined;
  readonly hostname: string;
};
type ConditionCheck = {
  readonly isMet: (input: CheckInput) => boolean;
  /** Formats the outcome for a message, such as "/a is not a directory". `verb` is "is" or "is not". */
  readonly describe: (subject: string, verb: string) => string;
};

export const supportedConditions: ReadonlyMap<string, ConditionCheck> = new Map<
  string,
  ConditionCheck
>([
  ['PathExists', pathCheck('there', pathExists)],
  ['PathExistsGlob', pathCheck('there', (_, input) => matchesGlob(input))],
  ['PathIsDirectory', pathCheck('a directory', (hostPath) => statSync(hostPath).isDirectory())],
  ['PathIsSymbolicLink', pathCheck('a symbolic link', (_, input) => isSymlink(input))],
  ['PathIsMountPoint', pathCheck('a mount point', isMountPoint)],
  [
    'FileNotEmpty',
    pathCheck('a non-empty file', (hostPath) => {
      const stats = statSync(hostPath);
      return stats.isFile() && stats.size > 0;
    }),
  ],
  [
    'FileIsExecutable',
    pathCheck('an executable file', (hostPath) => {
      const stats = statSync(hostPath);
      return stats.isFile() && (stats.mode & 0o111) !== 0;
    }),
  ],
  [
    'DirectoryNotEmpty',
    pathCheck('a non-empty directory', (hostPath) => readdirSync(hostPath).length > 0),
  ],
  ['Host', valueCheck('the host name', (subject, { hostname }) => hostname === subject)],
  // A node's unit manager counts as root, regardless of which user runs the cluster.
  ['User', valueCheck('the user', (subject) => ['root', '0', '@system'].includes(subject))],
  ['Group', valueCheck('the group', (subject) => ['root', '0'].includes(subject))],
  ['Architecture', valueCheck('the architecture', matchesArchitecture)],
  // Report the virtualization as "container", as Docker nodes do. A process node has no hardware or
  // kernel of its own either.
  [
    'Virtualization',
    valueCheck('the virtualization', (text) => text === 'container' || parseBoolean(text) === true),
  ],
  ['KernelCommandLine', valueCheck('an argument on the kernel command line', hasKernelArgument)],
  ['ACPower', booleanCheck('the machine', 'on AC power', isOnAcPower)],
  ['FirstBoot', booleanCheck('this', 'the first boot of the node', isFirstBoot)],
  ['PathIsReadWrite', pathCheck('writable', isWritable)],
  ['PathIsSocket', pathCheck('a socket', (hostPath) => statSync(hostPath).isSocket())],
  // Always false, because a node cannot see whether the underlying disk is encrypted.
  ['PathIsEncrypted', pathCheck('encrypted', () => false)],
  ['KernelVersion', valueCheck('the kernel version', (text) => matchesVersion(release(), text))],
  ['KernelModuleLoaded', valueCheck('a loaded kernel module', isModuleLoaded)],
  ['Memory', valueCheck('the memory', (text) => matchesAmount(totalmem(), text, parseBytes))],
  [
    'CPUs',
    valueCheck('the number of CPUs', (text) => matchesAmount(availableParallelism(), text, Number)),
  ],
  ['Environment', valueCheck('a variable of the manager', () => false)],
  ['Capability', valueCheck('a capability of the node', (name) => nodeCapabilities.has(name))],
  ['Security', valueCheck('a security technology of the node', () => false)],
  ['ControlGroupController', valueCheck('a controller of the node', (text) => text === 'v2')],
  ['OSRelease', valueCheck('in os-release', (text, { root }) => matchesOsRelease(text, root))],
  [
    'MemoryPressure',
    valueCheck('the limit of memory pressure', (text) => isPressureWithinLimit('memory', text)),
  ],
  [
    'CPUPressure',
    valueCheck('the limit of CPU pressure', (text) => isPressureWithinLimit('cpu', text)),
  ],
  [
    'IOPressure',
    valueCheck('the limit of I/O pressure', (text) => isPressureWithinLimit('io', text)),
  ],
]);

/** Checks that systemd supports, but that cannot be evaluated on a process node. */
export const unsupportedConditions: ReadonlySet<string> = new Set(
  'NeedsUpdate Version CPUFeature Credential Firmware Null'.split(' '),
);

function pathCheck(
  description: string,
  isMet: (hostPath: string, input: CheckInput) => boolean,
): ConditionCheck {
  return {
    isMet: (input) => isMet(input.hostPath, input),
    describe: (subject, verb) => `${subject} ${verb} ${description}`,
  };
}

function valueCheck(
  description: string,
  isMet: (subject: string, input: CheckInput) => boolean,
): ConditionCheck {
  return {
    isMet: (input) => isMet(input.subject, input),
    describe: (subject, verb) => `${description} ${verb} ${subject}`,
  };
}

/**
 * Creates a check such as ConditionACPower=yes, which passes if the option's boolean value equals
 * the result of `isTrue`.
 */
function booleanCheck(
  noun: string,
  description: string,
  isTrue: (root: string) => boolean,
): ConditionCheck {
  return {
    isMet: ({ subject, root }) => parseBoolean(subject) === isTrue(root),
    describe: (subject, verb) =>
      `${noun} ${(verb === 'is') === parseBoolean(subject) ? 'is' : 'is not'} ${description}`,
  };
}

/**
 * Whether `path` is under /usr, /bin, /sbin or /lib. These directories hold programs and their
 * support files. If the node lacks such a path, the host's is used.
 */
export function isHostSystemPath(path: string): boolean {
  return /^\/(usr|bin|sbin|lib\w*)\//.test(path);
}

function matchesGlob({ root, mounts, subject: pattern }: CheckInput): boolean {
  return (
    globMatchesInRoot(root, pattern, mounts) ||
    (isHostSystemPath(pattern) && globMatchesInRoot('/', pattern))
  );
}

function isSymlink({ root, mounts, subject }: CheckInput): boolean {
  const nodePath = resolveInRoot(root, subject, { followLast: false, mounts });
  const hostPath = pathExists(nodePath) || !isHostSystemPath(subject) ? nodePath : subject;
  return lstatSync(hostPath).isSymbolicLink();
}

function isMountPoint(hostPath: string, { subject, mounts = [] }: CheckInput): boolean {
  if (mounts.some(({ source }) => source === hostPath)) return true;
  if (/^\/+(|proc|sys|dev)\/*$/.test(subject)) return true;
  return statSync(hostPath).dev !== statSync(`${hostPath}/..`).dev;
}

function matchesArchitecture(subject: string): boolean {
  const names: Readonly<Record<string, string>> = { x64: 'x86-64', ia32: 'x86', ppc64: 'ppc64-le' };
  return subject === 'native' || subject === (names[process.arch] ?? process.arch);
}

function hasKernelArgument(subject: string): boolean {
  const args = readFileSync('/proc/cmdline', 'utf8').trim().split(/\s+/);
  return args.some((arg) => arg === subject || arg.startsWith(`${subject}=`));
}

/** Whether the host is on AC power. A host that reports no AC adapter is assumed to be. */
function isOnAcPower(): boolean {
  const dir = '/sys/class/power_supply';
  if (!pathExists(dir)) return true;
  const read = (name: string, file: string): string =>
    readFileSync(`${dir}/${name}/${file}`, 'utf8').trim();
  const adapters = readdirSync(dir).filter((name) => read(name, 'type') === 'Mains');
  return adapters.length === 0 || adapters.some((name) => read(name, 'online') === '1');
}

/** The capabilities available to a node's units, which are the same as in a container. */
const nodeCapabilities = new Set(
  (
    'CHOWN DAC_OVERRIDE FOWNER FSETID KILL SETGID SETUID SETPCAP NET_BIND_SERVICE NET_RAW SYS_CHROOT ' +
    'MKNOD AUDIT_WRITE SETFCAP'
  )
    .split(' ')
    .map((name) => `CAP_${name}`),
);

function isWritable(hostPath: string): boolean {
  accessSync(hostPath, constants.W_OK);
  return true;
}

function isModuleLoaded(name: string): boolean {
  return existsSync(`/sys/module/${name.replaceAll('-', '_')}`);
}

/** Whether `version` satisfies every term in `text`. A term is a glob pattern or a comparison such as ">=4.2". */
function matchesVersion(version: string, text: string): boolean {
  return text.split(/\s+(?=[<>=!*\w])/).every((comparison) => {
    const [, operator = '', expected = ''] = /^(<=|>=|<|>|==?|!=)?\s*(.*)$/.exec(comparison) ?? [];
    if (operator === '') return globToRegExp(expected).test(version);
    const order = new Intl.Collator('en', { numeric: true }).compare(version, expected);
    return satisfiesOperator(order, operator);
  });
}

/** Whether `amount` satisfies a comparison such as "<4G". The default operator is ">=". */
function matchesAmount(amount: number, text: string, parse: (text: string) => number): boolean {
  const [, operator = '>=', expected = ''] = /^(<=|>=|<|>|==?|!=)?\s*(.*)$/.exec(text) ?? [];
  return satisfiesOperator(amount - parse(expected), operator);
}

function satisfiesOperator(order: number, operator: string): boolean {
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

/**
 * Whether the node's os-release file satisfies every comparison in `text`, such as "ID=coreos" or
 * "VERSION_ID>=12".
 */
function matchesOsRelease(text: string, root: string): boolean {
  const hostPath = ['/etc/os-release', '/usr/lib/os-release']
    .map((path) => resolveInRoot(root, path))
    .find((path) => existsSync(path));
  if (hostPath === undefined) return false;
  const lines = readFileWithLimit(hostPath, 'os-release').toString().split('\n');
  return text.split(/\s+/).every((comparison) => {
    const [, key = '', operator = '', expected = ''] =
      /^(\w+)(<=|>=|<|>|==?|!=)(.*)$/.exec(comparison) ?? [];
    const line = lines.find((candidate) => candidate.startsWith(`${key}=`)) ?? `${key}=`;
    const value = line.slice(key.length + 1).replace(/^(["'])(.*)\1$/, '$2');
    if (operator === '=') return value === expected;
    return satisfiesOperator(
      new Intl.Collator('en', { numeric: true }).compare(value, expected),
      operator,
    );
  });
}

/**
 * Whether the pressure on `resource` is within a limit such as "20%" or "20%/1min". Pressure is the
 * share of time that tasks spent stalled on the resource. (proc(5))
 */
function isPressureWithinLimit(resource: string, text: string): boolean {
  const averageByPeriod = new Map([
    ['10s', 'avg10'],
    ['1min', 'avg60'],
    ['5min', 'avg300'],
  ]);
  const [, limit = '', period = '5min'] = /^(?:.*:)?([\d.]+)%(?:\/(\w+))?$/.exec(text) ?? [];
  try {
    const lines = readFileSync(`/proc/pressure/${resource}`, 'utf8').split('\n');
    const line =
      lines.find((candidate) => candidate.startsWith(resource === 'cpu' ? 'some' : 'full')) ?? '';
    const average = new RegExp(`${averageByPeriod.get(period) ?? 'avg300'}=([\\d.]+)`).exec(
      line,
    )?.[1];
    return Number(average ?? 0) <= Number(limit);
  } catch {
    // Like systemd, assume no pressure if the kernel does not report it.
    return true;
  }
}
