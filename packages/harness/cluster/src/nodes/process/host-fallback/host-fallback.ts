// Runs a user's command when its sandbox (see session-sandbox.ts) is unavailable. Such a command sees the
// host's files instead of the node's. It is rejected if it names a path or program that the sandbox would
// have replaced, because it would read, change or delete the host's file.
import { basename, dirname, join, relative, resolve } from 'node:path';
import { Transform } from 'node:stream';
import {
  ClusterError,
  canonicalPath,
  isExecutableFile,
  programNamesIn,
  shellQuote,
  tryOrUndefined,
} from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { resolveInRoot } from '@corral/units';
import type { Stdio } from '../../access/access.js';
import {
  findUserDirs,
  isReplacedInSession,
  isVisibleInSession,
} from '../sandbox/session-sandbox.js';
import type { UserContext } from '../sandbox/session-sandbox.js';
import { powerPrograms, sandboxPrograms } from '../sandbox/shims.js';
import { CommandScanner, readsScriptFromStdin } from './command-scanner.js';
import type { Reference } from './command-scanner.js';

type HostFallback = {
  readonly node: string;
  /** The node's root directory, in which the command starts. */
  readonly root: string;
  readonly user: UserContext;
  /** Why the command has no sandbox. */
  readonly reason: string;
  readonly args: readonly string[];
  /** Whether `args` starts the user's shell, which may have any name. */
  readonly isShell: boolean;
};

/** The node's programs that PATH finds even without the sandbox. */
const wrappedPrograms = [
  ...programNamesIn('everywhere', 'process nodes'),
  ...Object.keys(powerPrograms('')),
];
const replacedPrograms = [...wrappedPrograms, ...Object.keys(sandboxPrograms({}))];
/**
 * The sandbox also replaces these programs, but their host versions may run, because they are harmless
 * without privileges.
 */
const harmlessPrograms = ['hostname', 'node'];

/**
 * Warns on stderr that the command sees the host's files, and calls `run`. Throws ClusterError E_HOST_FILES
 * if the command names a path or program that the sandbox would have replaced, or is an interactive shell.
 */
export async function runWithHostFiles(
  fallback: HostFallback,
  stdio: Stdio,
  run: (stdio: Stdio) => Promise<number>,
): Promise<number> {
  const { node, root, user, reason, args, isShell } = fallback;
  const [program = ''] = args;
  const isHostOnly = !isVisibleInSession(program, dirname(root), user);
  // Skip the checks if the program exists neither on the node nor on the host. `run` reports that error.
  if (isHostOnly && !isHostExecutable(program, fallback)) return run(stdio);
  const guard = new HostGuard(fallback);
  // If the program exists only on the host, its path can only mean the host's file. Leave its directory out
  // of the check.
  const error = guard.checkCommand(
    isHostOnly ? [`./${basename(program)}`, ...args.slice(1)] : args,
  );
  if (error !== undefined) throw error;
  const readsScript = isShell || readsScriptFromStdin(args);
  const { stdin } = stdio;
  if (readsScript && stdin !== undefined && 'isTTY' in stdin && stdin.isTTY === true)
    throw interactiveShellError(fallback);
  stdio.stderr.write(`you see the host's files, not those of ${node}: ${reason}\n`);
  return readsScript ? runCheckingInput(guard, stdio, run) : run(stdio);
}

function interactiveShellError({ node, reason }: HostFallback): ClusterError {
  const message = `in this shell, a path such as /var/lib/etcd2 would be the host's, not that of ${node}: ${reason}`;
  return new ClusterError('E_HOST_FILES', message, {
    remedies: [
      "pass --host to corral exec or corral shell for a shell that sees the host's files",
      'corral up OTHER-NAME --runtime docker  # boots container nodes',
    ],
  });
}

function isHostExecutable(program: string, { root, user }: HostFallback): boolean {
  const dirs = program.includes('/') ? [''] : (user.environment['PATH'] ?? '').split(':');
  return dirs.some((dir) => isExecutableFile(resolve(root, dir, program)));
}

/**
 * Runs a shell, and checks its piped input in batches of complete lines. If a batch is rejected, the shell's
 * input ends before that batch. The script is not checked as a whole, because the caller may wait for each
 * command's output before it sends the next command.
 */
async function runCheckingInput(
  guard: HostGuard,
  stdio: Stdio,
  run: (stdio: Stdio) => Promise<number>,
): Promise<number> {
  const { stdin } = stdio;
  if (stdin === undefined) return run(stdio);
  let error: ClusterError | undefined;
  let partialLine = Buffer.alloc(0);
  const forward = (lines: Buffer): void => {
    if (error !== undefined) return;
    error = guard.checkScript(lines.toString());
    checkedInput.push(error === undefined ? lines : null);
  };
  const checkedInput = new Transform({
    transform(chunk: Buffer, _encoding, done) {
      const data = Buffer.concat([partialLine, chunk]);
      const end = data.lastIndexOf('\n') + 1;
      partialLine = data.subarray(end);
      forward(data.subarray(0, end));
      done();
    },
    flush(done) {
      forward(partialLine);
      done();
    },
  });
  stdin.once('error', (cause) => checkedInput.destroy(cause)).pipe(checkedInput);
  try {
    const code = await run({ ...stdio, stdin: checkedInput });
    if (error !== undefined) throw error;
    return code;
  } finally {
    stdin.unpipe(checkedInput);
  }
}

/**
 * Checks commands for paths and programs that the sandbox would have replaced. Each check returns an error
 * for the first such reference, or undefined if there is none.
 */
class HostGuard {
  readonly #fallback: HostFallback;
  readonly #userDirs: readonly string[];
  readonly #scanner: CommandScanner;

  constructor(fallback: HostFallback) {
    const { root, user } = fallback;
    const userDirs = findUserDirs(user);
    this.#fallback = fallback;
    this.#userDirs = [...userDirs, ...userDirs.map(canonicalPath)];
    this.#scanner = new CommandScanner({
      cwd: root,
      environment: user.environment,
      knownDirs: [root, ...this.#userDirs],
    });
  }

  checkCommand(args: readonly string[]): ClusterError | undefined {
    return this.#check(this.#scanner.scanCommand(args));
  }

  checkScript(script: string): ClusterError | undefined {
    return this.#check(this.#scanner.scanScript(script));
  }

  #check(references: Iterable<Reference>): ClusterError | undefined {
    for (const reference of references) {
      if (reference.kind === 'path') {
        const path = this.#findReplacedPath(reference.path);
        if (path !== undefined) return this.#reject(path, this.#suggestNodePath(path));
      } else if (runsHostProgram(reference)) {
        return this.#reject(reference.name, suggestNodeProgram(basename(reference.name)));
      }
    }
    return undefined;
  }

  #findReplacedPath(path: string): string | undefined {
    const normalized = resolve(path);
    // Do not follow symlinks in /dev and /proc. A link such as /dev/stdout would resolve to a file of this
    // process, not of the command.
    const followsLinks = !/^\/(dev|proc)\//.test(normalized);
    return [normalized, ...(followsLinks ? [resolveLinks(path)] : [])].find((candidate) =>
      isReplacedInSession(candidate, this.#fallback.root, this.#userDirs),
    );
  }

  #suggestNodePath(path: string): readonly Remedy[] {
    // Suggest nothing for /dev and /proc, because the node has them only inside the sandbox.
    if (/^\/(dev|proc)(\/|$)/.test(path)) return [];
    const { node, root } = this.#fallback;
    const nodePath = tryOrUndefined(() => resolveInRoot(root, path)) ?? join(root, path);
    const relativePath = shellQuote(relative(root, nodePath) || '.');
    return [
      `use ${relativePath} for ${node}'s ${path}, because commands start in ${shellQuote(root)}`,
    ];
  }

  #reject(name: string, remedies: readonly Remedy[]): ClusterError {
    const { node, reason } = this.#fallback;
    const message = `the command would use the host's ${name}, not that of ${node}: ${reason}`;
    return new ClusterError('E_HOST_FILES', message, {
      remedies: [
        ...remedies,
        `pass --host to corral exec or corral shell if you mean the host's ${name}`,
      ],
    });
  }
}

/** Whether the command would run the host's version of a program instead of the node's, as `sudo reboot` would. */
function runsHostProgram({ name, isElevated }: Extract<Reference, { kind: 'program' }>): boolean {
  const [, dir, command = ''] = /^((?:\/usr)?\/s?bin\/)?([^/]+)$/.exec(name) ?? [];
  if (!replacedPrograms.includes(command)) return false;
  if (isElevated) return true;
  if (harmlessPrograms.includes(command)) return false;
  return dir !== undefined || !wrappedPrograms.includes(command);
}

function suggestNodeProgram(name: string): readonly Remedy[] {
  return [...wrappedPrograms, ...harmlessPrograms].includes(name)
    ? [`run ${name} without sudo and without a directory`]
    : ['corral up OTHER-NAME --runtime docker  # boots container nodes'];
}

/** Resolves symlinks like the kernel, which applies `..` to the target of a link. */
function resolveLinks(path: string): string {
  return path
    .split(/(?=\/\.\.(?:\/|$))/)
    .reduce(
      (dir, part) => tryOrUndefined(() => resolveInRoot('/', join(dir, part))) ?? join(dir, part),
      '/',
    );
}
