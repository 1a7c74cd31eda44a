// Turns an Exec line into a process request, by resolving its environment, specifiers, variables,
// program and working directory. (systemd.exec(5))
import { relative } from 'node:path';
import { ownerPipeVariable } from '@corral/kit';
import { readConfigText } from '../files/load.js';
import { pathExists, resolveInRoot } from '../files/root-paths.js';
import { expandSpecifiers } from '../files/specifiers.js';
import type { SpecifierValues } from '../files/specifiers.js';
import { UnitError } from '../files/unit-file.js';
import {
  expandVariables,
  parseEnvironment,
  parseEnvironmentFile,
} from '../options/command-line.js';
import type { ExecLine } from '../options/command-line.js';
import type { Service } from '../options/service.js';
import {
  directoryEnvironment,
  createDirectories,
  removeDirectories,
} from '../options/service-directories.js';
import type { ServiceDirectory } from '../options/service-directories.js';
import { stdioFiles } from '../options/service-stdio.js';
import { accountEnvironment, findAccount } from '../processes/accounts.js';
import type { Account } from '../processes/accounts.js';
import { ExecError } from '../processes/exec-error.js';
import type { ProcessRequest } from '../processes/processes.js';
import type { BindMount } from '../files/root-paths.js';

/** Translates the paths, arguments and environment in a unit file to their equivalents on the host. */
export type HostMapping = {
  /** The IP address on which the node's socket units listen. Without it, only Unix sockets work. */
  readonly address?: string;
  readonly specifiers: Omit<SpecifierValues, 'unit'>;
  /** The supervisor runs on the host, so it looks up a unit's files in the sources of these mounts. */
  readonly mounts?: readonly BindMount[];
  /** Set for every process of the node. The unit's own variables override it. */
  readonly baseEnvironment: Readonly<Record<string, string>>;
  /** Translates a program's environment for the host. `workingDir` is the program's working directory. */
  mapEnvironment(
    environment: Readonly<Record<string, string>>,
    workingDir: string,
  ): Record<string, string>;
  /** Selects the variables that a program on the host receives. If omitted, it receives all of them. */
  passOn?(environment: Readonly<Record<string, string>>, path: string): Record<string, string>;
  /**
   * Resolves a unit's program path to the host executable, plus any arguments (`words`) to insert
   * before the unit's own. Returns undefined if the program does not exist.
   */
  resolveExecutable(
    path: string,
  ): { readonly file: string; readonly words: readonly string[] } | undefined;
  /** Translates a program's arguments for the host. Omitted if they need no translation. */
  mapWords?(
    args: readonly string[],
    workingDir: string,
    program: { readonly path: string; readonly environment: Readonly<Record<string, string>> },
  ): readonly string[];
  /**
   * Whether `path` is one of Corral's own servers. Such a server reports READY=1 on an inherited
   * pipe. It also uses that pipe to exit when the supervisor does.
   */
  isOwnServer(path: string): boolean;
  /**
   * The mapping for programs that run inside the node's root directory. Omitted if every program
   * runs directly on the host.
   */
  readonly inside?: ChrootMapping;
};

/** The mapping for programs that run inside the node's root, where the unit's paths apply unchanged. */
export type ChrootMapping = {
  runsInside(path: string, args: readonly string[]): boolean;
  /**
   * Explains why a program cannot run, either inside the root or on the host. Returns undefined if
   * no problem is known.
   */
  problem(path: string, args: readonly string[]): string | undefined;
  /**
   * Checks a unit's commands before it starts. Resolves with the reason for rejecting the unit, or
   * undefined if it may start.
   */
  refusal(lines: readonly ExecLine[], unit: string): Promise<string | undefined>;
  mapEnvironment(environment: Readonly<Record<string, string>>): Record<string, string>;
};

/** An open socket that a program inherits when it starts. (sd_listen_fds(3)) */
export type InheritedSocket = {
  /** The descriptor in the supervisor's process. */
  readonly fd: number;
  readonly name: string;
};

type CommandBuilderOptions = {
  readonly name: string;
  readonly service: Service;
  readonly root: string;
  readonly logFile: string;
  readonly mapping: HostMapping;
  /** Returns the listening sockets that the main program inherits. Other commands get none. */
  readonly sockets?: () => readonly InheritedSocket[];
};

/** Environment files are reread for every command. */
export class CommandBuilder {
  readonly #options: CommandBuilderOptions;

  constructor(options: CommandBuilderOptions) {
    this.#options = options;
  }

  isCorralServer(line: ExecLine): boolean {
    return this.#options.mapping.isOwnServer(this.expand(line.path));
  }

  /** Whether User= has no effect, because the main program runs on the host as the supervisor's user. */
  get ignoresUser(): boolean {
    const { service, mapping } = this.#options;
    const path = this.expand(service.execStart[0]?.path ?? '');
    return service.user !== undefined && mapping.inside?.runsInside(path, []) !== true;
  }

  createDirectories(): void {
    const { service, root, mapping } = this.#options;
    if (service.folders.length === 0) return;
    const isInChroot = mapping.inside !== undefined && !this.ignoresUser;
    const account = isInChroot
      ? findAccount(root, this.#expandOptional(service.user), this.#expandOptional(service.group))
      : undefined;
    createDirectories(this.#directories(), root, account);
  }

  removeDirectories(isRestarting: boolean): void {
    removeDirectories(this.#directories(), this.#options.root, isRestarting);
  }

  /** Throws `ExecError` if setup fails, for example because the program or the user does not exist. */
  build(
    line: ExecLine,
    onReady: (() => void) | undefined,
    extraEnvironment: Readonly<Record<string, string>>,
  ): ProcessRequest {
    const { service, sockets } = this.#options;
    // Pass sockets only to an ExecStart= command. Exclude Corral's own servers, the only commands with
    // `onReady`, because they open their own ports.
    const isMainProcess = onReady === undefined && service.execStart.includes(line);
    const passedSockets = (isMainProcess ? sockets?.() : undefined) ?? [];
    if (passedSockets.length === 0) return this.#build(line, onReady, extraEnvironment);
    const names = passedSockets.map(({ name }) => name).join(':');
    const variables = { LISTEN_FDS: String(passedSockets.length), LISTEN_FDNAMES: names };
    const request = this.#build(line, onReady, { ...extraEnvironment, ...variables });
    // LISTEN_PID must be the program's own PID, which is unknown until it is spawned. The wrapper
    // shell sets it before the exec.
    const setup = [request.setup, 'LISTEN_PID=$$', 'export LISTEN_PID'];
    return {
      ...request,
      sockets: passedSockets.map(({ fd }) => fd),
      setup: setup.filter((text) => text !== undefined).join('\n'),
    };
  }

  #build(
    line: ExecLine,
    onReady: (() => void) | undefined,
    extraEnvironment: Readonly<Record<string, string>>,
  ): ProcessRequest {
    const { name, mapping } = this.#options;
    const path = this.expand(line.path);
    const { inside: chroot } = mapping;
    const unitEnvironment = this.#environment(this.#withHostNotifySocket(extraEnvironment));
    const unitArgs = this.#expandArgs(line, unitEnvironment);
    const problem = chroot?.problem(path, unitArgs);
    if (problem !== undefined) throw new UnitError('E_UNIT_UNSUPPORTED', `${name}: ${problem}`);
    if (chroot?.runsInside(path, unitArgs) === true)
      return this.#buildInChroot(line, path, chroot, extraEnvironment);
    const workingDirectory = this.#workingDirectory();
    const environment = mapping.mapEnvironment(unitEnvironment, workingDirectory);
    const executable = mapping.resolveExecutable(path);
    if (executable === undefined) {
      const message = `${path} does not exist on the node or on the host`;
      throw new ExecError('EXEC', `${message}. Install it, or put it under the node's root`);
    }
    const unmappedArgs = this.#expandArgs(line, environment);
    const processEnvironment = mapping.passOn?.(environment, path) ?? environment;
    const program = { path, environment: processEnvironment };
    const args = mapping.mapWords?.(unmappedArgs, workingDirectory, program) ?? unmappedArgs;
    if (onReady !== undefined) processEnvironment[ownerPipeVariable] = '3';
    return {
      file: executable.file,
      words: [...executable.words, ...args],
      argv0: line.argv0 === undefined ? undefined : this.expand(line.argv0),
      environment: processEnvironment,
      workingDirectory,
      onReady,
      ...this.#commonFields(),
    };
  }

  #buildInChroot(
    line: ExecLine,
    path: string,
    chroot: ChrootMapping,
    extraEnvironment: Readonly<Record<string, string>>,
  ): ProcessRequest {
    const { root } = this.#options;
    const account = this.#accountFor(line);
    const environment = chroot.mapEnvironment(this.#environment(extraEnvironment, account));
    return {
      file: path,
      words: this.#expandArgs(line, environment),
      argv0: line.argv0 === undefined ? undefined : this.expand(line.argv0),
      environment,
      workingDirectory: `/${relative(root, this.#workingDirectory(account.home))}`,
      onReady: undefined,
      account,
      ...this.#commonFields(),
    };
  }

  /** Rewrites the path of the sd_notify(3) socket for a program that runs on the host. */
  #withHostNotifySocket(
    extraEnvironment: Readonly<Record<string, string>>,
  ): Readonly<Record<string, string>> {
    const socket = extraEnvironment['NOTIFY_SOCKET'];
    if (socket === undefined) return extraEnvironment;
    return { ...extraEnvironment, NOTIFY_SOCKET: resolveInRoot(this.#options.root, socket) };
  }

  #commonFields(): Pick<ProcessRequest, 'logFile' | 'umask' | 'stdio' | 'setup'> {
    const { service, root, logFile, mapping } = this.#options;
    const { mounts } = mapping;
    // Reject a standard stream whose file is in a read-only mount. The file is opened on the host, where
    // the mount would not protect it.
    const toHostPath = (path: string): string => {
      const hostPath = resolveInRoot(root, path, {
        mounts: mounts?.filter(({ isWritable }) => isWritable),
      });
      if (hostPath === resolveInRoot(root, path, { mounts })) return hostPath;
      throw new UnitError(
        'E_UNIT_START',
        `cannot open ${path} as a standard stream: it is in a read-only mount`,
      );
    };
    return {
      logFile,
      umask: service.umask,
      stdio: stdioFiles(service.stdio, (path) => toHostPath(this.expand(path))),
      ...(service.setup === undefined ? {} : { setup: service.setup }),
    };
  }

  #directories(): readonly ServiceDirectory[] {
    const { folders: directories } = this.#options.service;
    return directories.map((directory) => ({ ...directory, path: this.expand(directory.path) }));
  }

  #expandArgs(line: ExecLine, environment: Readonly<Record<string, string>>): readonly string[] {
    const args = line.words.map((word) => this.expand(word));
    return line.expands ? expandVariables(args, environment) : args;
  }

  #accountFor(line: ExecLine): Account {
    const { service, root } = this.#options;
    const { user, group, permissionsStartOnly, execStart } = service;
    if (permissionsStartOnly && !execStart.includes(line)) {
      return findAccount(root, undefined, undefined);
    }
    return findAccount(root, this.#expandOptional(user), this.#expandOptional(group));
  }

  #expandOptional(text: string | undefined): string | undefined {
    return text === undefined || text === '' ? undefined : this.expand(text);
  }

  #environment(
    extraEnvironment: Readonly<Record<string, string>>,
    account?: Account,
  ): Record<string, string> {
    const { service, root, mapping } = this.#options;
    const environment: Record<string, string> = {
      ...mapping.baseEnvironment,
      ...(account === undefined ? {} : accountEnvironment(account)),
      ...directoryEnvironment(this.#directories(), (path) =>
        account === undefined ? resolveInRoot(root, path) : path,
      ),
    };
    for (const text of service.environment) {
      for (const [name, value] of parseEnvironment(text, (word) => this.expand(word))) {
        environment[name] = value;
      }
    }
    for (const file of service.environmentFiles) {
      const isOptional = file.startsWith('-');
      const path = this.expand(isOptional ? file.slice(1) : file);
      const hostPath = this.resolveForReading(path);
      if (!pathExists(hostPath) && isOptional) continue;
      if (!pathExists(hostPath)) {
        const message = `${this.#options.name}: EnvironmentFile=${path} does not exist`;
        throw new UnitError(
          'E_UNIT_START',
          `${message}. Create it, or write -${path} if it is optional`,
        );
      }
      for (const [name, value] of parseEnvironmentFile(readConfigText(hostPath, path))) {
        environment[name] = value;
      }
    }
    for (const text of service.unsetEnvironment) {
      const equals = text.indexOf('=');
      const name = equals < 0 ? text : text.slice(0, equals);
      if (equals < 0 || environment[name] === text.slice(equals + 1)) {
        // Delete the key, so that the variable is not passed to the program.
        Reflect.deleteProperty(environment, name);
      }
    }
    return { ...environment, ...extraEnvironment };
  }

  #workingDirectory(home = '/root'): string {
    const { service, root } = this.#options;
    const text = service.workingDirectory;
    if (text === undefined) return root;
    const isOptional = text.startsWith('-');
    const path = this.expand(isOptional ? text.slice(1) : text);
    const dir = path === '~' ? home : path;
    if (pathExists(this.resolveForReading(dir))) return resolveInRoot(root, dir);
    if (isOptional || path === '~') return root;
    const message = `WorkingDirectory=${path} does not exist`;
    throw new ExecError('CHDIR', `${message}. Create it, or write -${path} if it is optional`);
  }

  /** Returns the host path of a node's file, which may be in a read-only mount. */
  resolveForReading(path: string): string {
    const { root, mapping } = this.#options;
    return resolveInRoot(root, path, { mounts: mapping.mounts });
  }

  expand(text: string): string {
    const { name, mapping } = this.#options;
    return expandSpecifiers(text, { ...mapping.specifiers, unit: name }, name);
  }
}
