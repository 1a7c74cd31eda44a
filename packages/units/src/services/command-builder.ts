// From an Exec line to what a process needs: environment, specifiers, variables, program, folder.
// (systemd.exec(5))
import { relative } from 'node:path';
import { heldPipeVariable } from '@corral/kit';
import { readText } from '../files/load.js';
import { isThere, resolveBelow } from '../files/rooted.js';
import { expandSpecifiers } from '../files/specifiers.js';
import type { SpecifierValues } from '../files/specifiers.js';
import { UnitError } from '../files/unit-file.js';
import { expandWords, parseEnvironment, parseEnvironmentFile } from '../options/command-line.js';
import type { ExecLine } from '../options/command-line.js';
import type { Service } from '../options/service.js';
import { folderEnvironment, makeFolders, removeFolders } from '../options/service-folders.js';
import type { ServiceFolder } from '../options/service-folders.js';
import { stdioFiles } from '../options/service-stdio.js';
import { accountEnvironment, findAccount } from '../processes/accounts.js';
import type { Account } from '../processes/accounts.js';
import { CannotRun } from '../processes/cannot-run.js';
import type { ProcessRequest } from '../processes/processes.js';

/** How what a unit says is turned into what a process on this machine needs. */
export type ProcessMapping = {
  /** Where the node's socket units listen; without one they have only paths. */
  readonly address?: string;
  readonly specifiers: Omit<SpecifierValues, 'unit'>;
  /** Set for every process of the node; the unit's own values come after it. */
  readonly baseEnvironment: Readonly<Record<string, string>>;
  /** `folder` is the working folder of the program, here and below. */
  mapEnvironment(
    environment: Readonly<Record<string, string>>,
    folder: string,
  ): Record<string, string>;
  /** What of that a program on this machine gets; left out where it gets all. */
  passOn?(environment: Readonly<Record<string, string>>, path: string): Record<string, string>;
  /** The program and the words before the unit's own; undefined when there is none. */
  resolveExecutable(
    path: string,
  ): { readonly file: string; readonly words: readonly string[] } | undefined;
  /** What the words of a program on this machine mean there; left out where they mean the same. */
  mapWords?(
    words: readonly string[],
    folder: string,
    program: { readonly path: string; readonly environment: Readonly<Record<string, string>> },
  ): readonly string[];
  /** True for servers that hold the owner's pipe and say READY=1 on it. */
  isOwnServer(path: string): boolean;
  /** Left out where every program runs on this machine. */
  readonly inside?: InsideMapping;
};

/** Programs that run inside of the node's root, where paths are those that the unit names. */
export type InsideMapping = {
  runsInside(path: string, words: readonly string[]): boolean;
  /** Why a program can run neither inside nor on this machine, as far as that is known. */
  problem(path: string, words: readonly string[]): string | undefined;
  /** Why a unit with these commands cannot be started; asked before its start. */
  refusal(lines: readonly ExecLine[], unit: string): Promise<string | undefined>;
  mapEnvironment(environment: Readonly<Record<string, string>>): Record<string, string>;
};

/** A socket that a program finds open when it starts. (sd_listen_fds(3)) */
export type PassedSocket = {
  /** In this process. */
  readonly fd: number;
  readonly name: string;
};

type CommandBuilderOptions = {
  readonly name: string;
  readonly service: Service;
  readonly root: string;
  readonly logFile: string;
  readonly mapping: ProcessMapping;
  /** For the main program alone. */
  readonly sockets?: () => readonly PassedSocket[];
};

/** Builds the commands of one unit; files are read each time. */
export class CommandBuilder {
  readonly #options: CommandBuilderOptions;

  constructor(options: CommandBuilderOptions) {
    this.#options = options;
  }

  isOwnServer(line: ExecLine): boolean {
    return this.#options.mapping.isOwnServer(this.expand(line.path));
  }

  /** Its main program runs on this machine, as whoever runs the supervisor. */
  get ignoresUser(): boolean {
    const { service, mapping } = this.#options;
    const path = this.expand(service.execStart[0]?.path ?? '');
    return service.user !== undefined && mapping.inside?.runsInside(path, []) !== true;
  }

  /** Makes the folders that the service asks for. */
  makeFolders(): void {
    const { service, root, mapping } = this.#options;
    if (service.folders.length === 0) return;
    const isInside = mapping.inside !== undefined && !this.ignoresUser;
    const account = isInside
      ? findAccount(root, this.#named(service.user), this.#named(service.group))
      : undefined;
    makeFolders(this.#folders(), root, account);
  }

  removeFolders(isRestarted: boolean): void {
    removeFolders(this.#folders(), this.#options.root, isRestarted);
  }

  /** Throws CannotRun where systemd starts a process that ends before it becomes the program. */
  build(
    line: ExecLine,
    onReady: (() => void) | undefined,
    extra: Readonly<Record<string, string>>,
  ): ProcessRequest {
    const { service, sockets } = this.#options;
    // Our own servers open their ports themselves.
    const isForMain = onReady === undefined && service.execStart.includes(line);
    const passed = (isForMain ? sockets?.() : undefined) ?? [];
    if (passed.length === 0) return this.#build(line, onReady, extra);
    const names = passed.map(({ name }) => name).join(':');
    const variables = { LISTEN_FDS: String(passed.length), LISTEN_FDNAMES: names };
    const request = this.#build(line, onReady, { ...extra, ...variables });
    // Only the process itself knows its number before it becomes the program.
    const setup = [request.setup, 'LISTEN_PID=$$', 'export LISTEN_PID'];
    return {
      ...request,
      sockets: passed.map(({ fd }) => fd),
      setup: setup.filter((text) => text !== undefined).join('\n'),
    };
  }

  #build(
    line: ExecLine,
    onReady: (() => void) | undefined,
    extra: Readonly<Record<string, string>>,
  ): ProcessRequest {
    const { name, mapping } = this.#options;
    const path = this.expand(line.path);
    const { inside } = mapping;
    const given = this.#environment(this.#outside(extra));
    const asked = this.#words(line, given);
    const problem = inside?.problem(path, asked);
    if (problem !== undefined) throw new UnitError('E_UNIT_UNSUPPORTED', `${name}: ${problem}`);
    if (inside?.runsInside(path, asked) === true)
      return this.#buildInside(line, path, inside, extra);
    const workingDirectory = this.#workingDirectory();
    const environment = mapping.mapEnvironment(given, workingDirectory);
    const executable = mapping.resolveExecutable(path);
    if (executable === undefined) {
      const why = `${path} does not exist on the node or on the host`;
      throw new CannotRun('EXEC', `${why}. Install it, or put it under the node's root`);
    }
    const unmapped = this.#words(line, environment);
    const passed = mapping.passOn?.(environment, path) ?? environment;
    const program = { path, environment: passed };
    const words = mapping.mapWords?.(unmapped, workingDirectory, program) ?? unmapped;
    if (onReady !== undefined) passed[heldPipeVariable] = '3';
    return {
      file: executable.file,
      words: [...executable.words, ...words],
      argv0: line.argv0 === undefined ? undefined : this.expand(line.argv0),
      environment: passed,
      workingDirectory,
      onReady,
      ...this.#surroundings(),
    };
  }

  #buildInside(
    line: ExecLine,
    path: string,
    inside: InsideMapping,
    extra: Readonly<Record<string, string>>,
  ): ProcessRequest {
    const { root } = this.#options;
    const account = this.#accountOf(line);
    const environment = inside.mapEnvironment(this.#environment(extra, account));
    return {
      file: path,
      words: this.#words(line, environment),
      argv0: line.argv0 === undefined ? undefined : this.expand(line.argv0),
      environment,
      workingDirectory: `/${relative(root, this.#workingDirectory(account.home))}`,
      onReady: undefined,
      account,
      ...this.#surroundings(),
    };
  }

  /** The socket of sd_notify(3) as a program on this machine finds it. */
  #outside(extra: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
    const socket = extra['NOTIFY_SOCKET'];
    if (socket === undefined) return extra;
    return { ...extra, NOTIFY_SOCKET: resolveBelow(this.#options.root, socket) };
  }

  #surroundings(): Pick<ProcessRequest, 'logFile' | 'umask' | 'stdio' | 'setup'> {
    const { service, root, logFile } = this.#options;
    return {
      logFile,
      umask: service.umask,
      stdio: stdioFiles(service.stdio, (path) => resolveBelow(root, this.expand(path))),
      ...(service.setup === undefined ? {} : { setup: service.setup }),
    };
  }

  #folders(): readonly ServiceFolder[] {
    const { folders } = this.#options.service;
    return folders.map((folder) => ({ ...folder, path: this.expand(folder.path) }));
  }

  #words(line: ExecLine, environment: Readonly<Record<string, string>>): readonly string[] {
    const words = line.words.map((word) => this.expand(word));
    return line.expands ? expandWords(words, environment) : words;
  }

  #accountOf(line: ExecLine): Account {
    const { service, root } = this.#options;
    const { user, group, permissionsStartOnly, execStart } = service;
    if (permissionsStartOnly && !execStart.includes(line)) {
      return findAccount(root, undefined, undefined);
    }
    return findAccount(root, this.#named(user), this.#named(group));
  }

  #named(text: string | undefined): string | undefined {
    return text === undefined || text === '' ? undefined : this.expand(text);
  }

  #environment(extra: Readonly<Record<string, string>>, account?: Account): Record<string, string> {
    const { service, root, mapping } = this.#options;
    const environment: Record<string, string> = {
      ...mapping.baseEnvironment,
      ...(account === undefined ? {} : accountEnvironment(account)),
      ...folderEnvironment(this.#folders(), (path) =>
        account === undefined ? resolveBelow(root, path) : path,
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
      const place = resolveBelow(root, path);
      if (!isThere(place) && isOptional) continue;
      if (!isThere(place)) {
        const why = `${this.#options.name}: EnvironmentFile=${path} does not exist`;
        throw new UnitError(
          'E_UNIT_START',
          `${why}. Create it, or write -${path} if it is optional`,
        );
      }
      for (const [name, value] of parseEnvironmentFile(readText(place, path))) {
        environment[name] = value;
      }
    }
    for (const text of service.unsetEnvironment) {
      const equals = text.indexOf('=');
      const name = equals < 0 ? text : text.slice(0, equals);
      if (equals < 0 || environment[name] === text.slice(equals + 1)) {
        // Rebuilt by the mapping; a value that is undefined is not passed on.
        Reflect.deleteProperty(environment, name);
      }
    }
    return { ...environment, ...extra };
  }

  #workingDirectory(home = '/root'): string {
    const { service, root } = this.#options;
    const text = service.workingDirectory;
    if (text === undefined) return root;
    const isOptional = text.startsWith('-');
    const path = this.expand(isOptional ? text.slice(1) : text);
    const place = resolveBelow(root, path === '~' ? home : path);
    if (isThere(place)) return place;
    if (isOptional || path === '~') return root;
    const why = `WorkingDirectory=${path} does not exist`;
    throw new CannotRun('CHDIR', `${why}. Create it, or write -${path} if it is optional`);
  }

  /** Fills in %-specifiers. */
  expand(text: string): string {
    const { name, mapping } = this.#options;
    return expandSpecifiers(text, { ...mapping.specifiers, unit: name }, name);
  }
}
