// Starts and signals the processes of a node's units. Corral's servers run on the host, and all
// other programs in the sandbox. There the spawned process only enters the namespaces and waits.
// Signals go to the program itself, which has its own session, and both exit together.
import { basename } from 'node:path';
import type { Duplex } from 'node:stream';
import {
  execFailedExitCode,
  findInSameNamespace,
  hostProcessManager,
  startProcess,
} from '@corral/units';
import type {
  Account,
  ProcessInfo,
  NotifySocket,
  ProcessExit,
  ProcessRequest,
  ProcessManager,
  NamespacedPid,
  StartedProcess,
} from '@corral/units';
import { childOf, hasManyIds, systemPath } from './name-spaces.js';
import type { NodeHolder } from './node-holder.js';
import { ownPlace } from './places.js';

/** Docker's default capabilities, which only affect the node's own files and processes. */
const capabilities = (
  'chown dac_override fowner fsetid kill setgid setuid setpcap net_bind_service net_raw sys_chroot ' +
  'mknod audit_write setfcap'
).split(' ');

/**
 * The first shell command in the sandbox. It reports its PID on `pipe`, and then reads and
 * evaluates the script that starts the program or reports why it cannot.
 */
const entry = (pipe: number): string =>
  `echo "pid $$" >&${pipe}; script=$(cat <&${pipe}); eval "$script"`;

type Inside = {
  program: NamespacedPid | undefined;
  /** Signals that arrived before the program's PID was known. */
  readonly early: NodeJS.Signals[];
};

export class UnitProcesses implements ProcessManager {
  readonly #holder: NodeHolder;
  readonly #environment: Readonly<Record<string, string>>;
  readonly #inside = new Map<number, Inside>();

  /** `environment` is for the waiting wrapper process, and marks it as belonging to the node. */
  constructor(holder: NodeHolder, environment: Readonly<Record<string, string>>) {
    this.#holder = holder;
    this.#environment = environment;
  }

  start(request: ProcessRequest): StartedProcess {
    const { account } = request;
    if (account === undefined) return hostProcessManager.start(request);
    const holder = this.#holder.current;
    if (holder === undefined) {
      // The sandbox was killed. Recreate it for the next start.
      void this.#holder.prepare();
      const problem = 'the namespaces of the node no longer exist';
      return {
        pid: undefined,
        exited: Promise.resolve({ code: execFailedExitCode, signal: null, problem }),
      };
    }
    const [file, ...words] = [
      ...holder.enter,
      'unshare',
      '--fork',
      ...identity(account),
      'setsid',
      'sh',
      '-c',
      entry(pipeOf(request)),
    ];
    const inside: Inside = { program: undefined, early: [] };
    const said = { problem: '' };
    let markBegun = (): void => undefined;
    const begun = new Promise<void>((resolve) => {
      markBegun = resolve;
    });
    const { setup, ...others } = request;
    const started = startProcess(
      {
        ...others,
        file,
        words,
        argv0: undefined,
        environment: { ...this.#environment, PATH: systemPath },
        workingDirectory: '/',
      },
      (pipe) => {
        converse(pipe, commandScript(request, setup), {
          onNumber: (number) => this.#attach(started.pid ?? 0, inside, number),
          onProblem: (problem) => (said.problem = problem),
          onRun: markBegun,
        });
      },
    );
    if (started.pid !== undefined) this.#inside.set(started.pid, inside);
    const exited = started.exited.then((exit): ProcessExit => {
      if (said.problem !== '') return { ...exit, problem: said.problem };
      const refusal = this.#holder.takeRefusal(request.environment['INVOCATION_ID'] ?? '');
      return refusal === undefined ? exit : { ...exit, refusal };
    });
    return { pid: started.pid, exited, begun };
  }

  programOf(pid: number): NamespacedPid | undefined {
    return this.#inside.get(pid)?.program;
  }

  signalGroup(group: number, signal: NodeJS.Signals): void {
    this.#send(group, signal, (to) => hostProcessManager.signalGroup(to, signal));
  }

  signalProcess(pid: number, signal: NodeJS.Signals): void {
    this.#send(pid, signal, (to) => hostProcessManager.signalProcess(to, signal));
  }

  isGroupAlive(group: number): boolean {
    const program = this.programOf(group);
    if (hostProcessManager.isGroupAlive(group)) return true;
    if (program !== undefined && hostProcessManager.isGroupAlive(program.pid)) return true;
    this.#inside.delete(group);
    return false;
  }

  isProcessAlive(pid: number): boolean {
    return hostProcessManager.isProcessAlive(pid);
  }

  processesOf(invocation: string): readonly ProcessInfo[] {
    return hostProcessManager.processesOf?.(invocation) ?? [];
  }

  find(inside: number): ProcessInfo | undefined {
    const holder = this.#holder.current;
    return holder === undefined ? undefined : findInSameNamespace(holder.pid, inside);
  }

  listen(path: string, onNote: (text: string) => void): Promise<NotifySocket> {
    return hostProcessManager.listen(path, onNote);
  }

  #send(pid: number, signal: NodeJS.Signals, send: (to: number) => void): void {
    const inside = this.#inside.get(pid);
    if (inside === undefined) send(pid);
    else if (inside.program === undefined) inside.early.push(signal);
    else send(inside.program.pid);
  }

  #attach(waiter: number, inside: Inside, number: number): void {
    const pid = childOf(waiter);
    if (pid === undefined) return;
    inside.program = { pid, inside: number };
    for (const signal of inside.early) hostProcessManager.signalGroup(pid, signal);
  }
}

/** Returns the command prefix that runs a program as the given account. */
function identity({ name, uid, gid }: Account): readonly string[] {
  const bounds = ['-all', ...capabilities.map((one) => `+${one}`)].join(',');
  const bounded = ['setpriv', `--bounding-set=${bounds}`];
  if (hasManyIds()) {
    const groups = name === String(uid) ? '--clear-groups' : '--init-groups';
    return [...bounded, `--reuid=${uid}`, `--regid=${gid}`, groups];
  }
  // Only one ID is mapped. A nested user namespace can give it another number.
  if (uid === 0 && gid === 0) return bounded;
  return ['sh', '-c', renumber, String(uid), String(gid)];
}

/**
 * Runs a command in a user namespace with the given IDs. If it cannot, exits with 217, as systemd
 * does when it cannot switch users.
 */
const renumber = `if unshare --help | grep -q -e --map-user; then
  gid=$1
  shift
  exec unshare --user --map-user="$0" --map-group="$gid" "$@"
fi
echo 'User= needs root or a newer util-linux: this unshare has no --map-user' >&2
exit 217`;

/** Variables that are read-only in some shells. */
const shellOwn = new Set(['UID', 'EUID', 'PPID', 'SHELLOPTS', 'BASHOPTS']);

/** Returns the file descriptor of the control pipe, which follows those of the program's sockets. */
function pipeOf({ sockets = [] }: ProcessRequest): number {
  return 3 + sockets.length;
}

/**
 * Returns the script that sh evaluates to exec the program. It is sent over a pipe, so it does not
 * appear in the process list.
 */
function commandScript(request: ProcessRequest, setup = ''): string {
  const { file, words, argv0, environment, workingDirectory } = request;
  const pipe = pipeOf(request);
  const variables = Object.entries(environment).filter(([name]) => /^[A-Za-z_]\w*$/.test(name));
  const exports = variables
    .filter(([name]) => !shellOwn.has(name))
    .map(([name, value]) => `export ${name}=${quote(value)}\n`);
  const changes = [
    ...['PWD', 'OLDPWD', 'SHLVL', '_']
      .filter((name) => !(name in environment))
      .map((name) => `-u ${name}`),
    ...variables.flatMap(([name, value]) =>
      shellOwn.has(name) ? [`${name}=${quote(value)}`] : [],
    ),
  ];
  // Without overlay file systems, Corral's programs and shims may exist only in the runtime's own
  // bin directory.
  const own = /^\/(usr\/)?s?bin\//.test(file) ? `${ownPlace}/bin/${basename(file)}` : file;
  const renamed = `bash -c 'exec -a "$0" "$@"' ${quote(argv0 ?? '')}`;
  return `fail() { echo "problem $1" >&${pipe}; exit "$2"; }
cd ${quote(workingDirectory)} || fail ${quote(`${workingDirectory} cannot be entered`)} 200
set -- ${[file, ...words].map(quote).join(' ')}
if [ ! -e "$1" ] && [ -e ${quote(own)} ]; then shift; set -- ${quote(own)} "$@"; fi
[ -e "$1" ] || fail ${quote(`${file} does not exist on the node`)} ${execFailedExitCode}
[ -x "$1" ] && [ ! -d "$1" ] || fail ${quote(`${file} is not executable`)} ${execFailedExitCode}
${setup}
echo run >&${pipe}
exec ${pipe}>&-
${exports.join('')}exec /usr/bin/env ${changes.join(' ')} ${argv0 === undefined ? '' : renamed} "$@"
`;
}

function quote(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

function converse(
  pipe: Duplex,
  script: string,
  on: {
    readonly onNumber: (number: number) => void;
    readonly onProblem: (problem: string) => void;
    readonly onRun: () => void;
  },
): void {
  let text = '';
  pipe.on('error', () => undefined);
  pipe.on('data', (data: Buffer) => {
    text += data.toString();
    const lines = text.split('\n');
    text = lines.pop() ?? '';
    for (const line of lines) {
      const [word = '', ...rest] = line.split(' ');
      if (word === 'run') on.onRun();
      if (word === 'problem') on.onProblem(rest.join(' '));
      if (word !== 'pid') continue;
      on.onNumber(Number(rest[0]));
      pipe.end(script);
    }
  });
}
