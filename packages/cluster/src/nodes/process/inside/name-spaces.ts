// A process that keeps name spaces alive, and the command that enters them. util-linux does the work;
// it needs no privileges. When the holder ends, the kernel ends everything in its process ids.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { readFileSync, readdirSync, writeFileSync, existsSync } from 'node:fs';
import { delimiter } from 'node:path';
import { ClusterError, errorMessage, systemErrorCode } from '@corral/kit';
import type { Hint } from '@corral/kit';
import type { ClusterPlan } from '../../../model/plan/cluster-plan.js';
import { specOf, upCommand } from '../../../model/make-plan/up-command.js';

/** Where our helpers are looked for: never first on the PATH of whoever runs Corral. */
export const systemPath = ['/usr/sbin', '/usr/bin', '/sbin', '/bin'].join(delimiter);

export type HoldOptions = {
  /** `unit`: own processes, too. `person`: only files and the host name. */
  readonly kind: 'unit' | 'person';
  /**
   * A file for sh as root of the new name spaces. It says on fd 3 `given` when it has them, `ready` when
   * it is done, and waits for the end of fd 0.
   */
  readonly script: string;
  readonly words: readonly string[];
  /** For the holder itself; programs that enter bring their own. */
  readonly environment: Readonly<Record<string, string>>;
};

export type Holder = {
  /** On this machine; it is in all of the name spaces. */
  readonly pid: number;
  /** nsenter and its words; a command comes behind them. */
  readonly enter: readonly string[];
  readonly isAlive: () => boolean;
  /** SIGKILL to all that is inside. */
  readonly kill: () => void;
  readonly ended: Promise<void>;
};

const flags = {
  unit: ['--mount', '--uts', '--ipc', '--pid', '--fork'],
  person: ['--mount', '--uts'],
} as const;

/** This machine gives no name spaces: the reason, and its cure. */
export class NoNameSpaces extends ClusterError {
  constructor(cause: unknown) {
    super('E_FAILED', whyRefused(errorMessage(cause)), { cause });
  }
}

/** Rejects with NoNameSpaces, or with what the script fails at later. */
export async function hold(options: HoldOptions): Promise<Holder> {
  const { kind, script, words, environment } = options;
  // The ids are mapped between the two: only then is there a root that may make the rest.
  const begin = `echo mapped >&3; read -r go; exec unshare ${flags[kind].join(' ')} sh "$@"`;
  const child = spawn('unshare', ['--user', 'sh', '-c', begin, 'sh', script, ...words], {
    env: { ...environment, PATH: systemPath },
    cwd: '/',
    detached: true,
    stdio: ['pipe', 'ignore', 'pipe', 'pipe'],
  });
  const ended = new Promise<void>((resolve) => {
    child.once('error', () => resolve());
    child.once('exit', () => resolve());
  });
  const said = { text: '' };
  try {
    await readyToEnter(child, said);
  } catch (error) {
    child.kill('SIGKILL');
    throw said.text.includes('given') ? error : new NoNameSpaces(error);
  }
  const first = child.pid ?? 0;
  const pid = kind === 'unit' ? (childOf(first) ?? first) : first;
  child.unref();
  return {
    pid,
    enter: ['nsenter', `--target=${pid}`, '--preserve-credentials', ...entered(kind)],
    isAlive: () => child.exitCode === null && child.signalCode === null,
    kill() {
      signal(pid, 'SIGKILL');
      // It ends when all inside have ended, unless somebody has stopped it.
      signal(first, 'SIGCONT');
    },
    ended,
  };
}

function entered(kind: HoldOptions['kind']): readonly string[] {
  const names = ['--user', '--mount', '--uts'];
  return kind === 'unit' ? [...names, '--ipc', '--pid', '--no-fork'] : [...names, '--wd'];
}

/** Maps the ids when the user name space is there; resolves when the script is done. */
function readyToEnter(child: ChildProcess, said: { text: string }): Promise<void> {
  const { stdin, stderr, stdio } = child;
  let problem = '';
  stdin?.on('error', () => undefined);
  stderr?.on('data', (data: Buffer) => {
    problem = (problem + data.toString()).slice(-2000);
  });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => {
      reject(new Error(problem.trim() === '' ? `it exited with ${code}` : problem.trim()));
    });
    stdio[3]?.on('data', (data: Buffer) => {
      const isMapped = said.text.includes('mapped');
      said.text += data.toString();
      if (said.text.includes('ready')) resolve();
      if (isMapped || !said.text.includes('mapped')) return;
      try {
        mapIds(child.pid ?? 0);
        stdin?.write('go\n');
      } catch (error) {
        reject(error instanceof Error ? error : new Error(String(error)));
      }
    });
  });
}

/** Root keeps all its ids; anybody else has one, and is root with it. (user_namespaces(7)) */
function mapIds(pid: number): void {
  const own = (file: string): string =>
    readFileSync(`/proc/self/${file}`, 'utf8').replace(/^ *(\d+) +\d+ +(\d+)$/gm, '$1 $1 $2');
  if (hasManyIds()) {
    writeFileSync(`/proc/${pid}/uid_map`, own('uid_map'));
    writeFileSync(`/proc/${pid}/gid_map`, own('gid_map'));
    return;
  }
  writeFileSync(`/proc/${pid}/uid_map`, `0 ${process.geteuid?.() ?? 0} 1\n`);
  writeFileSync(`/proc/${pid}/setgroups`, 'deny');
  writeFileSync(`/proc/${pid}/gid_map`, `0 ${process.getegid?.() ?? 0} 1\n`);
}

/** Root, also that of a container; not the root of a name space that holds a single user. */
export function hasManyIds(): boolean {
  if (process.geteuid?.() !== 0) return false;
  const lines = readFileSync('/proc/self/uid_map', 'utf8').trim().split('\n');
  return lines.some((line) => Number(line.trim().split(/\s+/)[2]) > 65_000);
}

/** The first child of a process. (proc(5); without CONFIG_PROC_CHILDREN all have to be looked at) */
export function childOf(pid: number): number | undefined {
  try {
    const [first] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ');
    return first === undefined || first === '' ? undefined : Number(first);
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOENT') throw error;
  }
  const found = readdirSync('/proc').find((name) => {
    if (!/^\d+$/.test(name)) return false;
    try {
      const stat = readFileSync(`/proc/${name}/stat`, 'utf8');
      return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1] === String(pid);
    } catch {
      return false;
    }
  });
  return found === undefined ? undefined : Number(found);
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // It is gone.
  }
}

/** Says what `hold` waits for, and no more. */
const script = 'echo given >&3; mount -t proc proc /proc; echo ready >&3; exec cat >/dev/null';

/**
 * A real etcd sees the names and files of its node only in name spaces: without them it cannot be a member. Throws
 * ClusterError E_UNSUPPORTED_SYSTEM with what allows them.
 */
export async function requireNameSpaces(plan: ClusterPlan): Promise<void> {
  try {
    const holder = await hold({ kind: 'unit', script: '-c', words: [script], environment: {} });
    holder.kill();
  } catch (error) {
    if (!(error instanceof NoNameSpaces)) throw error;
    const own = upCommand({ ...specOf(plan), store: undefined });
    const message = `a real etcd must run in the namespaces of its node, but ${error.message}`;
    throw new ClusterError('E_UNSUPPORTED_SYSTEM', message, {
      cause: error,
      remedies: [`${own}  # uses Corral's etcd, which needs no namespaces`],
    });
  }
}

/** Undefined for a file that is not there. */
type ReadSetting = (path: string) => string | undefined;

/** Settings of kernels that refuse name spaces. */
const refusingSettings = [
  {
    file: '/proc/sys/kernel/apparmor_restrict_unprivileged_userns',
    refuses: '1',
    name: 'kernel.apparmor_restrict_unprivileged_userns',
    allows: '0',
    spares: 'root',
  },
  {
    file: '/proc/sys/kernel/unprivileged_userns_clone',
    refuses: '0',
    name: 'kernel.unprivileged_userns_clone',
    allows: '1',
    spares: 'root',
  },
  {
    file: '/proc/sys/user/max_user_namespaces',
    refuses: '0',
    name: 'user.max_user_namespaces',
    allows: '15000',
    spares: 'nobody',
  },
] as const;

/**
 * Why a kernel, a policy or a container refuses name spaces, and what allows them. `problem` is what the attempt said.
 * One line: the reason, then the cure.
 */
export function whyRefused(
  problem: string,
  read: ReadSetting = readSetting,
  isRoot = process.geteuid?.() === 0,
): string {
  const missing = /\b(unshare|nsenter|setpriv|setsid|mount|pivot_root)\b.*(ENOENT|not found)/.exec(
    problem,
  );
  if (missing !== null) {
    return `${missing[1]} was not found on this machine: install util-linux`;
  }
  const found = refusingSettings.find(
    ({ file, refuses, spares }) => read(file) === refuses && !(isRoot && spares === 'root'),
  );
  if (found !== undefined) {
    const { name, refuses, allows } = found;
    return `this machine does not allow namespaces (${name}=${refuses}): sudo sysctl -w ${name}=${allows}` satisfies Hint;
  }
  const said = problem.split('\n').at(0) ?? '';
  const isContainer = read('/.dockerenv') !== undefined || read('/run/.containerenv') !== undefined;
  if (!isContainer) return `this machine does not allow namespaces (${said})`;
  const options = ['seccomp=unconfined', 'apparmor=unconfined', 'systempaths=unconfined'];
  const cure = options.map((option) => `--security-opt ${option}`).join(' ');
  return `the container that Corral runs in does not allow namespaces (${said}): start it with ${cure}`;
}

function readSetting(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, 'utf8').trim() : undefined;
}
