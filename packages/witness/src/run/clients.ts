// The clients of a run: a letter for each, and the process that dies for `killed-before` and `killed-after`.
import { basename } from 'node:path';
import { processesBehind } from '../machine/processes.js';
import type { Ports, Process } from '../machine/processes.js';
import { isAdopted, isTestRunner, programOf, victimsAmong } from './victims.js';

/** A connection of a client, to one of the members. */
export interface Connection {
  /** The client URL of the member. */
  readonly url: string;
  readonly ports: Ports;
  /** Calls back when the client has ended it. */
  onGone(callback: () => void): void;
}

export type Client = {
  readonly letter: string;
  readonly pid?: number;
  /** Its command line, where the system tells it. */
  readonly process?: string;
  /** The name of its file or script, which is the same in each run. */
  readonly program?: string;
  /** Its process is a test runner, or the command itself. */
  readonly isTest?: boolean;
  /** The program that may be killed for it. Parents come first: they would go on when their child has died. */
  readonly victims?: readonly number[];
};

/** With either the process of each connection is looked for, which takes some milliseconds. */
export type ClientOptions = {
  /** Processes with that word in their command line may be killed. */
  readonly kill?: string | undefined;
  /** Clients are to have their `process`. */
  readonly isNamed?: boolean;
};

export class Clients {
  readonly #tool: RegExp;
  readonly #word: string | undefined;
  readonly #looksForProcesses: boolean;
  readonly #known = new Map<Connection, Client>();
  /** Those of a process to one member, which are of different clients. */
  readonly #places = new Map<string, (Connection | undefined)[]>();
  readonly #letters = new Map<string, string>();

  /** A shell script speaks through a program of the name `cliToolPattern` for each request. */
  constructor(tool: RegExp, { kill, isNamed = false }: ClientOptions) {
    this.#tool = tool;
    this.#word = kill;
    this.#looksForProcesses = isNamed || kill !== undefined;
  }

  /**
   * A client has one connection to each member. So the second one of a process to the same member is of another client.
   */
  of(connection: Connection): Client {
    const known = this.#known.get(connection);
    if (known !== undefined) return known;
    const processes = this.#looksForProcesses ? processesBehind(connection.ports) : [];
    const owner = processes.find(
      ({ words }) => !words.slice(0, 2).some((one) => this.#tool.test(one)),
    );
    const place = this.#placeOf(connection, owner?.pid);
    const letter = this.#letters.get(place) ?? letterOf(this.#letters.size);
    this.#letters.set(place, letter);
    const victims = this.#word === undefined ? undefined : victimsAmong(processes, this.#word);
    const client = {
      letter,
      ...(owner && describe(owner, processes[processes.indexOf(owner) + 1])),
      ...(victims && { victims }),
    };
    this.#known.set(connection, client);
    return client;
  }

  #placeOf(connection: Connection, pid = 0): string {
    const key = `${pid} ${connection.url}`;
    const places = this.#places.get(key) ?? [];
    this.#places.set(key, places);
    const free = places.indexOf(undefined);
    const place = free === -1 ? places.length : free;
    places[place] = connection;
    connection.onGone(() => (places[place] = undefined));
    return `${pid} ${place}`;
  }
}

function describe(owner: Process, parent: Process | undefined): Omit<Client, 'letter'> {
  return {
    pid: owner.pid,
    process: owner.words.join(' '),
    program: basename(programOf(owner.words)),
    isTest: (parent?.pid === process.pid && !isAdopted(owner.pid)) || isTestRunner(owner, parent),
  };
}

/** A, B, ..., Z, AA, AB. */
export function letterOf(index: number): string {
  const last = String.fromCharCode(65 + (index % 26));
  return index < 26 ? last : letterOf(Math.floor(index / 26) - 1) + last;
}
