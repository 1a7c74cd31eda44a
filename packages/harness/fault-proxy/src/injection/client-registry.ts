// Identifies the clients of a run. Each client gets a letter as its ID, and a list of the processes
// that `killed-before` and `killed-after` would kill.
import { basename } from 'node:path';
import { findProcessChain } from '../host/processes.js';
import type { ProcessInfo } from '../host/processes.js';
import type { ConnectionPorts } from '../host/shared-snapshot.js';
import {
  isAdoptedOrphan,
  isTestRunner,
  getProgramName,
  findKillablePids,
} from './killable-processes.js';

/** A client's connection to one member. */
export interface Connection {
  /** The client URL of the member. */
  readonly url: string;
  readonly ports: ConnectionPorts;
  onClientClose(callback: () => void): void;
}

export type Client = {
  readonly letter: string;
  readonly pid?: number;
  /** The command line of the client's process, if the operating system reveals it. */
  readonly process?: string;
  /** The name of the executable or script, which is the same in every run. */
  readonly program?: string;
  /** Whether the process is a test runner, or the test command itself. */
  readonly isTest?: boolean;
  /**
   * The PIDs that a `killed-before` or `killed-after` fault kills. Parents come first, so that they
   * cannot react to the death of their child.
   */
  readonly killablePids?: readonly number[];
};

/**
 * Options for identifying clients. Either option makes the proxy look up the process behind each connection. On
 * macOS, that runs lsof and ps.
 */
export type ClientOptions = {
  /** Processes whose command line contains this text may be killed. */
  readonly kill?: string | undefined;
  /** Whether to record each client's command line in `process`. */
  readonly isNamed?: boolean;
};

export class ClientRegistry {
  readonly #cliToolPattern: RegExp;
  readonly #killText: string | undefined;
  readonly #looksUpProcesses: boolean;
  readonly #clients = new Map<Connection, Client>();
  /**
   * The open connections, keyed by PID and member URL. Each array index represents one client
   * within that process, and is reused after its connection closes.
   */
  readonly #slots = new Map<string, (Connection | undefined)[]>();
  readonly #lettersBySlot = new Map<string, string>();

  /**
   * `cliToolPattern` matches a command-line client such as etcdctl. Its requests are attributed to
   * the script that ran it.
   */
  constructor(cliToolPattern: RegExp, { kill, isNamed = false }: ClientOptions) {
    this.#cliToolPattern = cliToolPattern;
    this.#killText = kill;
    this.#looksUpProcesses = isNamed || kill !== undefined;
  }

  /**
   * Returns the client that owns a connection. A client has one connection per member, so a
   * process's second connection to the same member belongs to another client.
   */
  identify(connection: Connection): Client {
    const cached = this.#clients.get(connection);
    if (cached !== undefined) return cached;
    const processes = this.#looksUpProcesses ? findProcessChain(connection.ports) : [];
    const owner = processes.find(
      ({ args }) => !args.slice(0, 2).some((arg) => this.#cliToolPattern.test(arg)),
    );
    const slot = this.#assignSlot(connection, owner?.pid);
    const letter = this.#lettersBySlot.getOrInsert(slot, indexToLetters(this.#lettersBySlot.size));
    const killablePids =
      this.#killText === undefined ? undefined : findKillablePids(processes, this.#killText);
    const client = {
      letter,
      ...(owner && describeProcess(owner, processes[processes.indexOf(owner) + 1])),
      ...(killablePids && { killablePids }),
    };
    this.#clients.set(connection, client);
    return client;
  }

  #assignSlot(connection: Connection, pid = 0): string {
    const slots = this.#slots.getOrInsert(`${pid} ${connection.url}`, []);
    const freeSlot = slots.indexOf(undefined);
    const slot = freeSlot === -1 ? slots.length : freeSlot;
    slots[slot] = connection;
    connection.onClientClose(() => (slots[slot] = undefined));
    return `${pid} ${slot}`;
  }
}

function describeProcess(
  owner: ProcessInfo,
  parent: ProcessInfo | undefined,
): Omit<Client, 'letter'> {
  return {
    pid: owner.pid,
    process: owner.args.join(' '),
    program: basename(getProgramName(owner.args)),
    isTest:
      (parent?.pid === process.pid && !isAdoptedOrphan(owner.pid)) || isTestRunner(owner, parent),
  };
}

/** Converts 0, 1, ..., 25, 26, 27 to A, B, ..., Z, AA, AB. */
export function indexToLetters(index: number): string {
  const last = String.fromCharCode(65 + (index % 26));
  return index < 26 ? last : indexToLetters(Math.floor(index / 26) - 1) + last;
}
