// Starts and signals the processes of a node's units. Corral's servers run on the host, and all
// other programs run in the sandbox. For those, the spawned process is only a wrapper that enters
// the namespaces and waits for the program to exit. Signals go to the program itself, which has its
// own session.
import { basename } from 'node:path';
import type { Duplex } from 'node:stream';
import { errorMessage, shellQuote } from '@corral/kit';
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
import { findFirstChild, hasFullIdRange, systemPath } from './namespaces.js';
import type { NodeSandbox } from './node-sandbox.js';
import { runtimeDir } from './mount-points.js';

/** Docker's default capabilities, which only affect the node's own files and processes. */
const capabilities = (
  'chown dac_override fowner fsetid kill setgid setuid setpcap net_bind_service net_raw sys_chroot ' +
  'mknod audit_write setfcap'
).split(' ');

/**
 * The first shell command that runs in the sandbox. It writes its PID to the control pipe, and then
 * reads the `commandScript` from that pipe and evaluates it.
 */
const bootstrapScript = (pipe: number): string =>
  `echo "pid $$" >&${pipe}; script=$(cat <&${pipe}); eval "$script"`;

type SandboxedProcess = {
  program: NamespacedPid | undefined;
  /** Signals that arrived before the program's PID was known. */
  readonly pendingSignals: NodeJS.Signals[];
};

export class UnitProcesses implements ProcessManager {
  readonly #sandbox: NodeSandbox;
  readonly #environment: Readonly<Record<string, string>>;
  readonly #sandboxed = new Map<number, SandboxedProcess>();

  /** `environment` marks the wrapper processes as belonging to the node. */
  constructor(sandbox: NodeSandbox, environment: Readonly<Record<string, string>>) {
    this.#sandbox = sandbox;
    this.#environment = environment;
  }

  start(request: ProcessRequest): StartedProcess {
    const { account } = request;
    if (account === undefined) return hostProcessManager.start(request);
    const namespaces = this.#sandbox.current;
    if (namespaces === undefined) {
      // The sandbox was killed. Recreate it for the next start.
      void this.#sandbox.prepare();
      const problem = 'the namespaces of the node no longer exist';
      return {
        pid: undefined,
        exited: Promise.resolve({ code: execFailedExitCode, signal: null, problem }),
      };
    }
    const [file, ...args] = [
      ...namespaces.enterCommand,
      'unshare',
      '--fork',
      ...switchUserCommand(account),
      'setsid',
      'sh',
      '-c',
      bootstrapScript(controlPipeFd(request)),
    ];
    const sandboxed: SandboxedProcess = { program: undefined, pendingSignals: [] };
    const startup = { problem: '' };
    const programStarted: PromiseWithResolvers<void> = Promise.withResolvers();
    const { setup, ...baseRequest } = request;
    const child = startProcess(
      {
        ...baseRequest,
        file,
        words: args,
        argv0: undefined,
        environment: { ...this.#environment, PATH: systemPath },
        workingDirectory: '/',
      },
      (pipe) => {
        runHandshake(pipe, commandScript(request, setup), {
          onPid: (namespacePid) => this.#attach(child.pid ?? 0, sandboxed, namespacePid),
          onProblem: (problem) => (startup.problem = problem),
          onRun: programStarted.resolve,
        });
      },
    );
    if (child.pid !== undefined) this.#sandboxed.set(child.pid, sandboxed);
    const exited = child.exited.then((exit): ProcessExit => {
      if (startup.problem !== '') return { ...exit, problem: startup.problem };
      const rejection = this.#sandbox.takeRejection(request.environment['INVOCATION_ID'] ?? '');
      return rejection === undefined ? exit : { ...exit, refusal: rejection };
    });
    return { pid: child.pid, exited, begun: programStarted.promise };
  }

  canStart(): boolean {
    return hostProcessManager.canStart?.() ?? true;
  }

  programOf(pid: number): NamespacedPid | undefined {
    return this.#sandboxed.get(pid)?.program;
  }

  signalGroup(group: number, signal: NodeJS.Signals): void {
    this.#send(group, signal, (targetPid) => hostProcessManager.signalGroup(targetPid, signal));
  }

  signalProcess(pid: number, signal: NodeJS.Signals): void {
    this.#send(pid, signal, (targetPid) => hostProcessManager.signalProcess(targetPid, signal));
  }

  isGroupAlive(group: number): boolean {
    const program = this.programOf(group);
    if (hostProcessManager.isGroupAlive(group)) return true;
    if (program !== undefined && hostProcessManager.isGroupAlive(program.pid)) return true;
    this.#sandboxed.delete(group);
    return false;
  }

  isProcessAlive(pid: number): boolean {
    return hostProcessManager.isProcessAlive(pid);
  }

  processesOf(invocationId: string): readonly ProcessInfo[] {
    return hostProcessManager.processesOf?.(invocationId) ?? [];
  }

  find(namespacePid: number): ProcessInfo | undefined {
    const namespaces = this.#sandbox.current;
    return namespaces === undefined ? undefined : findInSameNamespace(namespaces.pid, namespacePid);
  }

  listen(path: string, onMessage: (text: string) => void): Promise<NotifySocket> {
    return hostProcessManager.listen(path, onMessage);
  }

  #send(pid: number, signal: NodeJS.Signals, send: (targetPid: number) => void): void {
    const sandboxed = this.#sandboxed.get(pid);
    if (sandboxed === undefined) send(pid);
    else if (sandboxed.program === undefined) sandboxed.pendingSignals.push(signal);
    else send(sandboxed.program.pid);
  }

  #attach(wrapperPid: number, sandboxed: SandboxedProcess, namespacePid: number): void {
    const pid = findFirstChild(wrapperPid);
    if (pid === undefined) return;
    sandboxed.program = { pid, inside: namespacePid };
    for (const signal of sandboxed.pendingSignals) hostProcessManager.signalGroup(pid, signal);
  }
}

/** Returns the command prefix that runs a program as the given account. */
function switchUserCommand({ name, uid, gid }: Account): readonly string[] {
  const boundingSet = ['-all', ...capabilities.map((capability) => `+${capability}`)].join(',');
  const dropCapabilities = ['setpriv', `--bounding-set=${boundingSet}`];
  if (hasFullIdRange()) {
    const groups = name === String(uid) ? '--clear-groups' : '--init-groups';
    return [...dropCapabilities, `--reuid=${uid}`, `--regid=${gid}`, groups];
  }
  // Without root, only one UID is mapped. To run as another user, remap that UID in a nested user
  // namespace.
  if (uid === 0 && gid === 0) return dropCapabilities;
  return ['sh', '-c', mapUserScript, String(uid), String(gid)];
}

/**
 * A script that runs a command in a new user namespace, with UID $0 and GID $1. If unshare is too
 * old for that, it exits with 217, as systemd does when it cannot switch users.
 */
const mapUserScript = `if unshare --help | grep -q -e --map-user; then
  gid=$1
  shift
  exec unshare --user --map-user="$0" --map-group="$gid" "$@"
fi
echo 'User= needs root or a newer util-linux: this unshare has no --map-user' >&2
exit 217`;

/** Variables that are read-only in some shells. */
const readOnlyShellVariables = new Set(['UID', 'EUID', 'PPID', 'SHELLOPTS', 'BASHOPTS']);

/** Returns the descriptor of the control pipe, which is the first one after stdio and the program's sockets. */
function controlPipeFd({ sockets = [] }: ProcessRequest): number {
  return 3 + sockets.length;
}

/**
 * Returns the script that sh evaluates to exec the program. It is sent over a pipe, so it does not
 * appear in the process list.
 */
function commandScript(request: ProcessRequest, setup = ''): string {
  const { file, words: args, argv0, environment, workingDirectory } = request;
  const pipe = controlPipeFd(request);
  const variables = Object.entries(environment).filter(([name]) => /^[A-Za-z_]\w*$/.test(name));
  const exports = variables
    .filter(([name]) => !readOnlyShellVariables.has(name))
    .map(([name, value]) => `export ${name}=${shellQuote(value)}\n`);
  const envArgs = [
    ...['PWD', 'OLDPWD', 'SHLVL', '_']
      .filter((name) => !(name in environment))
      .map((name) => `-u ${name}`),
    ...variables.flatMap(([name, value]) =>
      readOnlyShellVariables.has(name) ? [`${name}=${shellQuote(value)}`] : [],
    ),
  ];
  // Fall back to Corral's own bin directory. Without overlay file systems, Corral's programs and
  // shims may exist only there.
  const fallbackFile = /^\/(usr\/)?s?bin\//.test(file)
    ? `${runtimeDir}/bin/${basename(file)}`
    : file;
  const argv0Wrapper = `bash -c 'exec -a "$0" "$@"' ${shellQuote(argv0 ?? '')}`;
  return `fail() { echo "problem $1" >&${pipe}; exit "$2"; }
cd ${shellQuote(workingDirectory)} || fail ${shellQuote(`${workingDirectory} cannot be entered`)} 200
set -- ${[file, ...args].map(shellQuote).join(' ')}
if [ ! -e "$1" ] && [ -e ${shellQuote(fallbackFile)} ]; then shift; set -- ${shellQuote(fallbackFile)} "$@"; fi
[ -e "$1" ] || fail ${shellQuote(`${file} does not exist on the node`)} ${execFailedExitCode}
[ -x "$1" ] && [ ! -d "$1" ] || fail ${shellQuote(`${file} is not executable`)} ${execFailedExitCode}
${setup}
echo run >&${pipe}
exec ${pipe}>&-
${exports.join('')}exec /usr/bin/env ${envArgs.join(' ')} ${argv0 === undefined ? '' : argv0Wrapper} "$@"
`;
}

function runHandshake(
  pipe: Duplex,
  script: string,
  handlers: {
    readonly onPid: (namespacePid: number) => void;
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
      const [keyword = '', ...rest] = line.split(' ');
      if (keyword === 'run') handlers.onRun();
      if (keyword === 'problem') handlers.onProblem(rest.join(' '));
      if (keyword !== 'pid') continue;
      try {
        handlers.onPid(Number(rest[0]));
        pipe.end(script);
      } catch (error) {
        // Do not start the program, because it could not be stopped without its host PID.
        handlers.onProblem(errorMessage(error));
        pipe.end(`exit ${execFailedExitCode}`);
      }
    }
  });
}
