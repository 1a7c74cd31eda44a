// Starts a process that keeps a set of namespaces alive, and builds the command that enters them.
// It uses util-linux and needs no privileges. If that process has its own PID namespace, the kernel
// kills everything in it when the process exits.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync, existsSync } from 'node:fs';
import { delimiter } from 'node:path';
import {
  ClusterError,
  describeProcess,
  errorMessage,
  isOutOfDescriptors,
  listPids,
  requireSpawned,
  systemErrorCode,
  tryOrUndefined,
} from '@corral/kit';
import type { Hint } from '@corral/kit';
import type { ClusterPlan } from '../../../model/plan/cluster-plan.js';
import { planToSpec, suggestCorralStore, suggestUp } from '../../../model/planner/up-command.js';

/** The PATH for helper programs. The user's PATH must not take precedence over the system's tools. */
export const systemPath = ['/usr/sbin', '/usr/bin', '/sbin', '/bin'].join(delimiter);

type NamespaceOptions = {
  /**
   * `unit` is for a node's units, and isolates files, the host name and processes. `session` is for
   * a user's command, and does not isolate processes.
   */
  readonly kind: 'unit' | 'session';
  /**
   * A script that sh runs as root in the new namespaces. It reports progress on fd 3: `given` once
   * the namespaces work, and `ready` when its setup is done. It must then wait for EOF on stdin.
   */
  readonly script: string;
  readonly args: readonly string[];
  /** The environment of the process that keeps the namespaces alive. Other programs do not inherit it. */
  readonly environment: Readonly<Record<string, string>>;
};

export type NamespaceProcess = {
  /** The host PID of a process that is in all the namespaces. */
  readonly pid: number;
  /** The nsenter command line. Append the command to run. */
  readonly enterCommand: readonly string[];
  readonly isAlive: () => boolean;
  /**
   * Kills the process that keeps the namespaces alive. For the kind `unit`, this also kills everything in the
   * PID namespace.
   */
  readonly kill: () => void;
  readonly exited: Promise<void>;
};

const unshareFlags = {
  unit: ['--mount', '--uts', '--ipc', '--pid', '--fork'],
  session: ['--mount', '--uts'],
} as const;

/** Thrown if the host does not allow namespaces. The message gives the reason and the fix. */
export class NamespacesDeniedError extends ClusterError {
  constructor(cause: unknown) {
    super('E_FAILED', explainNamespaceError(errorMessage(cause)), { cause });
  }
}

/**
 * Creates the namespaces, and runs the setup script in them. Rejects with `NamespacesDeniedError` if
 * namespaces are not allowed, or with the script's error if it fails later.
 */
export async function createNamespaces(options: NamespaceOptions): Promise<NamespaceProcess> {
  const { kind, script, args, environment } = options;
  // Create the user namespace first, and wait until its ID mapping has been written. Only then is
  // the shell root, which it must be to create the other namespaces.
  const bootstrap = `echo mapped >&3; read -r go; exec unshare ${unshareFlags[kind].join(' ')} sh "$@"`;
  const child = requireSpawned(
    spawn('unshare', ['--user', 'sh', '-c', bootstrap, 'sh', script, ...args], {
      env: { ...environment, PATH: systemPath },
      cwd: '/',
      detached: true,
      stdio: ['pipe', 'ignore', 'pipe', 'pipe'],
    }),
  );
  const exited = new Promise<void>((resolve) => {
    child.once('error', () => resolve());
    child.once('exit', () => resolve());
  });
  const progress = { text: '' };
  try {
    await waitUntilReady(child, progress);
  } catch (error) {
    child.kill('SIGKILL');
    const isDenied = !progress.text.includes('given') && !isOutOfDescriptors(error);
    throw isDenied ? new NamespacesDeniedError(error) : error;
  }
  const unsharePid = child.pid ?? 0;
  const pid = kind === 'unit' ? (findFirstChild(unsharePid) ?? unsharePid) : unsharePid;
  child.unref();
  return {
    pid,
    enterCommand: ['nsenter', `--target=${pid}`, '--preserve-credentials', ...nsenterFlags(kind)],
    isAlive: () => child.exitCode === null && child.signalCode === null,
    kill() {
      trySignal(pid, 'SIGKILL');
      // Resume unshare in case it was stopped. Otherwise it would not exit when the processes in
      // the namespaces do.
      trySignal(unsharePid, 'SIGCONT');
    },
    exited,
  };
}

function nsenterFlags(kind: NamespaceOptions['kind']): readonly string[] {
  const commonFlags = ['--user', '--mount', '--uts'];
  return kind === 'unit'
    ? [...commonFlags, '--ipc', '--pid', '--no-fork']
    : [...commonFlags, '--wd'];
}

/** Writes the ID mappings once the user namespace exists, and resolves when the script reports `ready`. */
function waitUntilReady(child: ChildProcess, progress: { text: string }): Promise<void> {
  const { stdin, stderr, stdio } = child;
  let stderrTail = '';
  stdin?.on('error', () => undefined);
  stderr?.on('data', (data: Buffer) => {
    stderrTail = (stderrTail + data.toString()).slice(-2000);
  });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => {
      reject(new Error(stderrTail.trim() === '' ? `it exited with ${code}` : stderrTail.trim()));
    });
    stdio[3]?.on('data', (data: Buffer) => {
      const isMapped = progress.text.includes('mapped');
      progress.text += data.toString();
      if (progress.text.includes('ready')) resolve();
      if (isMapped || !progress.text.includes('mapped')) return;
      try {
        mapIds(child.pid ?? 0);
        stdin?.write('go\n');
      } catch (error) {
        reject(error instanceof Error ? error : new Error(String(error)));
      }
    });
  });
}

/**
 * Writes the UID and GID mappings for the user namespace of `pid`. If Corral runs as root with a full range
 * of IDs, all IDs map to themselves. Otherwise only the current user is mapped, to root. See
 * user_namespaces(7).
 */
function mapIds(pid: number): void {
  const identityMap = (file: string): string =>
    readFileSync(`/proc/self/${file}`, 'utf8').replace(/^ *(\d+) +\d+ +(\d+)$/gm, '$1 $1 $2');
  if (hasFullIdRange()) {
    writeFileSync(`/proc/${pid}/uid_map`, identityMap('uid_map'));
    writeFileSync(`/proc/${pid}/gid_map`, identityMap('gid_map'));
    return;
  }
  writeFileSync(`/proc/${pid}/uid_map`, `0 ${process.geteuid?.() ?? 0} 1\n`);
  writeFileSync(`/proc/${pid}/setgroups`, 'deny');
  writeFileSync(`/proc/${pid}/gid_map`, `0 ${process.getegid?.() ?? 0} 1\n`);
}

/**
 * Whether this process is root with a full range of UIDs, as on a host or in a container. False for
 * root in a single-user namespace.
 */
export function hasFullIdRange(): boolean {
  if (process.geteuid?.() !== 0) return false;
  const lines = readFileSync('/proc/self/uid_map', 'utf8').trim().split('\n');
  return lines.some((line) => Number(line.trim().split(/\s+/)[2]) > 65_000);
}

/**
 * Returns the PID of a process's first child. On kernels without CONFIG_PROC_CHILDREN, this scans all
 * processes. See proc(5).
 */
export function findFirstChild(pid: number): number | undefined {
  try {
    const [firstPid] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ');
    return firstPid === undefined || firstPid === '' ? undefined : Number(firstPid);
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOENT') throw error;
  }
  return listPids().find((child) => describeProcess(child)?.parentPid === pid);
}

/** Does nothing if the process has already exited. */
function trySignal(pid: number, name: NodeJS.Signals): void {
  tryOrUndefined(() => process.kill(pid, name));
}

/**
 * The commands that test whether the host allows namespaces for a unit and for a session. Each repeats the
 * first mount of the real setup script, because a restricted kernel rejects that mount.
 */
const probeMounts = { unit: 'mount -t proc proc /proc', session: 'mount --make-rprivate /' };

/** Tries to create namespaces of this kind. Returns the error if the host denies them, and otherwise undefined. */
async function probeNamespaces(
  kind: NamespaceOptions['kind'],
): Promise<NamespacesDeniedError | undefined> {
  const script = `set -e; ${probeMounts[kind]}; echo given ready >&3; exec cat >/dev/null`;
  try {
    const namespaces = await createNamespaces({
      kind,
      script: '-c',
      args: [script],
      environment: {},
    });
    namespaces.kill();
    return undefined;
  } catch (error) {
    if (error instanceof NamespacesDeniedError) return error;
    throw error;
  }
}

/**
 * A third-party program needs namespaces to see its node's host names and files. Throws ClusterError
 * E_UNSUPPORTED_SYSTEM with a hint on how to allow them.
 */
export async function requireNamespaces(plan: ClusterPlan): Promise<void> {
  const error = await probeNamespaces('unit');
  if (error === undefined) return;
  const program = plan.replace === undefined ? 'a real etcd' : 'a program from --replace';
  const message = `${program} must run in the namespaces of its node, but ${error.message}`;
  throw new ClusterError('E_UNSUPPORTED_SYSTEM', message, {
    cause: error,
    remedies: [
      plan.replace === undefined
        ? suggestCorralStore(planToSpec(plan), ', which needs no namespaces')
        : suggestUp({ ...planToSpec(plan), runtime: 'docker' }),
    ],
  });
}

export const unitLimitsWithoutNamespaces =
  "units are not isolated from this machine: executables in the node's directory run with " +
  'your permissions, and fleet, locksmith, flannel and units that need other executables are skipped';

/**
 * Describes what process nodes cannot do on this host. `reason` also says how to allow it. Returns
 * undefined if the host allows namespaces.
 */
export async function findNamespaceLimits(): Promise<
  { readonly limits: string; readonly reason: string } | undefined
> {
  const error = await probeNamespaces('unit');
  if (error === undefined) return undefined;
  // Probe the namespaces for user commands separately. In a container that masks parts of /proc, they still
  // work.
  const sessionLimits =
    (await probeNamespaces('session')) === undefined
      ? []
      : [
          "corral exec and corral shell see this machine's files, so exec rejects paths such as /etc",
        ];
  return {
    limits: [unitLimitsWithoutNamespaces, ...sessionLimits].join('; '),
    reason: error.message,
  };
}

/** Reads a file, or returns undefined if it does not exist. */
type ReadSetting = (path: string) => string | undefined;

const blockingSysctls = [
  {
    file: '/proc/sys/kernel/apparmor_restrict_unprivileged_userns',
    blockingValue: '1',
    name: 'kernel.apparmor_restrict_unprivileged_userns',
    allowingValue: '0',
    exempt: 'root',
  },
  {
    file: '/proc/sys/kernel/unprivileged_userns_clone',
    blockingValue: '0',
    name: 'kernel.unprivileged_userns_clone',
    allowingValue: '1',
    exempt: 'root',
  },
  {
    file: '/proc/sys/user/max_user_namespaces',
    blockingValue: '0',
    name: 'user.max_user_namespaces',
    allowingValue: '15000',
    exempt: 'none',
  },
] as const;

/**
 * Explains in one line why the kernel, a security policy or a container denies namespaces, and how
 * to allow them. `errorText` is the output of the failed attempt.
 */
export function explainNamespaceError(
  errorText: string,
  read: ReadSetting = readSetting,
  isRoot = process.geteuid?.() === 0,
): string {
  const missingTool =
    /\b(unshare|nsenter|setpriv|setsid|mount|pivot_root)\b.*(ENOENT|not found)/.exec(errorText);
  if (missingTool !== null) {
    return `${missingTool[1]} was not found on this machine: install util-linux`;
  }
  const sysctl = blockingSysctls.find(
    ({ file, blockingValue, exempt }) =>
      read(file) === blockingValue && !(isRoot && exempt === 'root'),
  );
  if (sysctl !== undefined) {
    const { name, blockingValue, allowingValue } = sysctl;
    return `this machine does not allow namespaces (${name}=${blockingValue}): sudo sysctl -w ${name}=${allowingValue}` satisfies Hint;
  }
  const firstLine = errorText.split('\n').at(0) ?? '';
  const isContainer = read('/.dockerenv') !== undefined || read('/run/.containerenv') !== undefined;
  if (!isContainer) return `this machine does not allow namespaces (${firstLine})`;
  const options = ['seccomp=unconfined', 'apparmor=unconfined', 'systempaths=unconfined'];
  const flagsHint = options.map((option) => `--security-opt ${option}`).join(' ');
  return `the container that Corral runs in does not allow namespaces (${firstLine}): start it with ${flagsHint}`;
}

function readSetting(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, 'utf8').trim() : undefined;
}
