// The clients of a run: a letter for each, and the process that dies for `killed-before` and `killed-after`.
import { processesBehind } from '../machine/processes.js';
import type { Ports, Process } from '../machine/processes.js';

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
  /** Its command line, where the system tells it. */
  readonly process?: string;
  /** The program that may be killed for it. Parents come first: they would go on when their child has died. */
  readonly victims?: readonly number[];
};

/** Tests whose clients live in the process of their runner would end with it, and tell nothing. */
const testRunner =
  /(^|[\s/])(py\.?test|unittest|vitest|jest|mocha|ava|tap|tox|ctest|gradle|surefire)\b|junit|\s--test\b|\.test(\s|$)|\.(test|spec)\.\w+|(^|[\s/])test_\w+\.py|_test\.py/i;

export class Clients {
  readonly #tool: RegExp;
  readonly #word: string | undefined;
  readonly #known = new Map<Connection, Client>();
  /** Those of a process to one member, which are of different clients. */
  readonly #places = new Map<string, (Connection | undefined)[]>();
  readonly #letters = new Map<string, string>();

  /**
   * A shell script speaks through a program of the name `tool` for each request. Processes with `word` in their command
   * line may be killed.
   */
  constructor(tool: RegExp, word?: string) {
    this.#tool = tool;
    this.#word = word;
  }

  /**
   * A client has one connection to each member. So the second one of a process to the same member is of another client.
   */
  of(connection: Connection): Client {
    const known = this.#known.get(connection);
    if (known !== undefined) return known;
    const processes = processesBehind(connection.ports);
    const owner = processes.find(
      ({ words }) => !words.slice(0, 2).some((one) => this.#tool.test(one)),
    );
    const place = this.#placeOf(connection, owner?.pid);
    const letter = this.#letters.get(place) ?? letterOf(this.#letters.size);
    this.#letters.set(place, letter);
    const victims = this.#word === undefined ? undefined : victimsAmong(processes, this.#word);
    const client = {
      letter,
      ...(owner && { process: owner.words.join(' ') }),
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

/** A, B, ..., Z, AA, AB. */
function letterOf(index: number): string {
  const last = String.fromCharCode(65 + (index % 26));
  return index < 26 ? last : letterOf(Math.floor(index / 26) - 1) + last;
}

/**
 * The nearest process with that word, and what it has started for the request. Neither the command that we have started
 * dies, nor a test runner, nor what we have not started.
 */
function victimsAmong(processes: readonly Process[], word: string): readonly number[] | undefined {
  const ours = processes.findIndex(({ pid }) => pid === process.pid);
  // One that went into the background has lost its parents, and may only die itself.
  const mortal = processes.slice(0, ours === -1 ? 1 : Math.max(0, ours - 1));
  const at = mortal.findIndex(({ words }) => words.some((one) => one.includes(word)));
  const victim = mortal[at];
  if (victim === undefined || isTestRunner(victim, processes[at + 1])) return undefined;
  return mortal
    .slice(0, at + 1)
    .map(({ pid }) => pid)
    .toReversed();
}

/** Tests in Go often start their own binary once more, as the program. */
function isTestRunner({ words }: Process, parent: Process | undefined): boolean {
  const [file = ''] = words;
  if (file.endsWith('.test') && parent?.words[0] === file) return false;
  return testRunner.test(words.join(' '));
}
