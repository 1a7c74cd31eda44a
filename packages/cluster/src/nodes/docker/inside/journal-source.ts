// The journal of a container as log lines. One that runs is asked inside; of one that does not run the
// journal is read by a container of the same image that is there for it alone.
import { PassThrough, Writable } from 'node:stream';
import type Docker from 'dockerode';
import { createContainer, engineMessage, statusOf } from '@corral/images/engine';
import { ClusterError, LineSplitter, systemClock } from '@corral/kit';
import type { LastLines, LogQuery, LogSource } from '../../access/access.js';
import { allOf } from '../../access/log-lines.js';
import type { LogLine } from '../../access/log-lines.js';
import { fileIn } from '../archive/tar.js';
import { collect } from './exec.js';
import { execForUser } from './user-exec.js';

export type JournalOptions = {
  readonly node: string;
  readonly isRunning: boolean;
  readonly container: () => Promise<Docker.Container>;
  readonly docker: () => Promise<Docker>;
  /** Of the container that reads for one that does not run: whose it is, should it be left behind. */
  readonly labels: Readonly<Record<string, string>>;
};

/**
 * -a: journalctl leaves out long fields of JSON otherwise. Those that nobody reads are several times as long as the
 * lines. (journalctl(1), --output=json)
 */
const asJson = [
  '-q',
  '-a',
  '--no-pager',
  '-o',
  'json',
  '--output-fields=MESSAGE,_PID,SYSLOG_IDENTIFIER',
];
/** Where only some lines count, so many are read first, and four times as many when that is not enough. */
const searchedLines = 1_000;
/** journalctl waits while so many are unread. */
const unreadMax = 10_000;
/** Ends journalctl when whoever reads it is gone, however it went: its input ends then. */
const whileRead = 'journalctl "$@" & journal=$!; cat >/dev/null; kill "$journal"';
const retryMs = 500;
/** Exit codes from here on are those of a program that could not be started, or was killed. */
const notRun = 126;
/** The engine calls a container running for a moment after its programs are dead. */
const [dyingMs, dyingPauseMs] = [2_000, 50];
const journalFolder = '/var/log/journal';

export class Journal {
  readonly #options: JournalOptions;

  constructor(options: JournalOptions) {
    this.#options = options;
  }

  open(query: LogQuery): LogSource {
    const words = ['-u', query.unit, ...sinceWords(query.since)];
    const hasAny = async (): Promise<boolean> =>
      (await this.#entries(['-u', query.unit, '-n', '1'])).length > 0;
    const past = (): Promise<readonly JournalEntry[]> => this.#past(words, query.last);
    return query.follow
      ? new FollowedJournal(this.#options, words, past)
      : new WholeJournal(past, hasAny);
  }

  async #past(
    words: readonly string[],
    last: LastLines | undefined,
  ): Promise<readonly JournalEntry[]> {
    if (last === undefined) return this.#entries(words);
    const { count, fits } = last;
    // One at least tells whoever follows where the journal ends.
    let read = Math.max(count, fits === undefined ? 1 : searchedLines);
    for (;;) {
      const entries = await this.#entries([...words, '-n', String(read)]);
      const isEnough = fits === undefined || entries.filter(fits).length >= count;
      if (isEnough || entries.length < read) return entries;
      read *= 4;
    }
  }

  async lastLines(unit: string, count: number): Promise<readonly string[]> {
    const entries = await this.#entries(['-u', unit, '-n', String(count)]);
    return entries.map(({ text }) => text);
  }

  /** Not its scopes and slices, which have no programs of their own. */
  async units(): Promise<readonly string[]> {
    const text = await this.#read(['-q', '--no-pager', '-F', '_SYSTEMD_UNIT']);
    return text.split('\n').filter((name) => /\.(?!scope$|slice$)[a-z]+$/.test(name));
  }

  async #entries(words: readonly string[]): Promise<readonly JournalEntry[]> {
    const text = await this.#read([...asJson, ...words]);
    return readEntries(text, this.#options.node);
  }

  async #read(words: readonly string[]): Promise<string> {
    try {
      const asked = this.#options.isRunning ? await this.#readInside(words) : undefined;
      return asked ?? (await this.#readAtRest(words));
    } catch (error) {
      if (error instanceof ClusterError) throw error;
      throw unreadable(this.#options.node, error);
    }
  }

  /** Undefined where the node has ended meanwhile, and journalctl with it. */
  async #readInside(words: readonly string[]): Promise<string | undefined> {
    const container = await this.#options.container();
    const options = { environment: {}, folder: '/', tty: false };
    const deadline = systemClock.now() + dyingMs;
    for (;;) {
      const [out, err] = [collect(Infinity), collect()];
      const ends = { stdin: undefined, stdout: out.stream, stderr: err.stream };
      const code = await execForUser(container, ['journalctl', ...words], ends, options).catch(
        (error: unknown) => error,
      );
      if (code === 0) return out.text();
      if (!isAwake(await container.inspect())) return undefined;
      const isOwnFailure = typeof code === 'number' && code < notRun;
      if (isOwnFailure || systemClock.now() >= deadline) {
        if (typeof code !== 'number') throw code;
        throw unreadable(
          this.#options.node,
          `journalctl exited with ${code}: ${err.text().trim()}`,
        );
      }
      await systemClock.sleep(dyingPauseMs);
    }
  }

  /** By way of a file: what a container says last may be lost when it ends at once. */
  async #readAtRest(words: readonly string[]): Promise<string> {
    const docker = await this.#options.docker();
    const container = await this.#options.container();
    const { Image: image } = await container.inspect();
    const archive = await container.getArchive({ path: journalFolder }).catch((error: unknown) => {
      if (statusOf(error) === 404) return undefined;
      throw error;
    });
    if (archive === undefined) return '';
    const reader = await createContainer(
      { docker },
      {
        Image: image,
        Entrypoint: ['sh', '-c', 'exec journalctl -D /journal "$@" >/read 2>&1', 'sh'],
        Cmd: [...words],
        Labels: this.#options.labels,
        NetworkDisabled: true,
      },
    );
    try {
      await reader.putArchive(archive, { path: '/' });
      await reader.start();
      const { StatusCode: code } = (await reader.wait()) as { readonly StatusCode: number };
      const text = await fileIn(await reader.getArchive({ path: '/read' }));
      if (code === 0) return text;
      throw unreadable(this.#options.node, `journalctl exited with ${code}: ${text.trim()}`);
    } finally {
      await reader.remove({ force: true, v: true });
    }
  }
}

function isAwake({ State: state }: Docker.ContainerInspectInfo): boolean {
  return state.Running && !state.Paused;
}

/** It was removed, or is not made yet. */
function isGone(container: Docker.Container): Promise<boolean> {
  return container.inspect().then(
    () => false,
    (error: unknown) => statusOf(error) === 404,
  );
}

function unreadable(node: string, cause: unknown): ClusterError {
  const why = typeof cause === 'string' ? cause : engineMessage(cause);
  return new ClusterError('E_FAILED', `cannot read the journal of ${node}: ${why}`, { cause });
}

class WholeJournal implements LogSource {
  readonly #read: () => Promise<readonly JournalEntry[]>;
  readonly #hasAny: () => Promise<boolean>;
  #isRead = false;
  #seen = false;

  constructor(read: () => Promise<readonly JournalEntry[]>, hasAny: () => Promise<boolean>) {
    this.#read = read;
    this.#hasAny = hasAny;
  }

  get seen(): boolean {
    return this.#seen;
  }

  async next(): Promise<readonly LogLine[]> {
    if (this.#isRead) return [];
    this.#isRead = true;
    const entries = await this.#read();
    this.#seen = entries.length > 0 || (await this.#hasAny());
    return entries;
  }

  more(): Promise<readonly LogLine[]> {
    return allOf(this);
  }

  remainder(): readonly LogLine[] {
    return [];
  }

  close(): void {
    this.#isRead = true;
  }
}

/** Goes on where it was when the node comes back, also as another container. */
class FollowedJournal implements LogSource {
  readonly #options: JournalOptions;
  readonly #words: readonly string[];
  readonly #atRest: () => Promise<readonly JournalEntry[]>;
  #lines: JournalEntry[] = [];
  /** The last call told all that there was. */
  #isTold = false;
  /** Lets journalctl go on; undefined while it does. */
  #onRoom: (() => void) | undefined;
  #cursor: string | undefined;
  #seen = false;
  #isClosed = false;
  /** Ends the reading inside; undefined while nothing is read. */
  #input: PassThrough | undefined;
  #nextTry = -Infinity;

  constructor(
    options: JournalOptions,
    words: readonly string[],
    atRest: () => Promise<readonly JournalEntry[]>,
  ) {
    this.#options = options;
    this.#words = words;
    this.#atRest = atRest;
  }

  get seen(): boolean {
    return this.#seen;
  }

  async next(): Promise<readonly LogLine[]> {
    await this.#goOn();
    if (this.#isTold) {
      this.#isTold = false;
      return [];
    }
    const lines = this.#lines;
    this.#lines = [];
    this.#isTold = lines.length > 0;
    this.#letGoOn();
    return lines;
  }

  more(): Promise<readonly LogLine[]> {
    return allOf(this);
  }

  remainder(): readonly LogLine[] {
    return [];
  }

  close(): void {
    this.#isClosed = true;
    this.#input?.end();
    this.#letGoOn();
  }

  async #goOn(): Promise<void> {
    if (this.#isClosed || this.#input !== undefined || systemClock.now() < this.#nextTry) return;
    const isFirst = this.#nextTry === -Infinity;
    this.#nextTry = systemClock.now() + retryMs;
    const container = await this.#options.container();
    try {
      await this.#goOnWith(container, isFirst);
    } catch (error) {
      if (await isGone(container)) return;
      throw error instanceof ClusterError ? error : unreadable(this.#options.node, error);
    }
  }

  async #goOnWith(container: Docker.Container, isFirst: boolean): Promise<void> {
    if (!isAwake(await container.inspect())) {
      // All that there is, once; its next life is waited for.
      if (isFirst) this.#take(await this.#atRest());
      return;
    }
    const before = isFirst ? await this.#atRest() : [];
    this.#take(before);
    this.#follow(container);
  }

  #follow(container: Docker.Container): void {
    const input = new PassThrough();
    this.#input = input;
    const from = this.#cursor === undefined ? this.#words : this.#words.slice(0, 2);
    const after = this.#cursor === undefined ? ['-n', 'all'] : [`--after-cursor=${this.#cursor}`];
    const words = [...asJson, '-f', ...from, ...after];
    // An entry is JSON: it cannot be cut.
    const splitter = new LineSplitter(Infinity);
    const sink = new Writable({
      write: (data: Buffer, _encoding, done) => {
        const lines = splitter.push(data).map(({ text }) => text);
        this.#take(readEntries(lines.join('\n'), this.#options.node));
        if (this.#lines.length < unreadMax || this.#isClosed) done();
        else this.#onRoom = done;
      },
    });
    const ends = { stdin: input, stdout: sink, stderr: collect().stream };
    const options = { environment: {}, folder: '/', tty: false };
    const line = ['sh', '-c', whileRead, 'sh', ...words];
    const over = (): void => {
      input.end();
      this.#input = undefined;
      this.#nextTry = systemClock.now() + retryMs;
    };
    execForUser(container, line, ends, options).then(over, over);
  }

  #letGoOn(): void {
    const onRoom = this.#onRoom;
    this.#onRoom = undefined;
    onRoom?.();
  }

  #take(entries: readonly JournalEntry[]): void {
    for (const entry of entries) this.#lines.push(entry);
    this.#cursor = entries.at(-1)?.cursor ?? this.#cursor;
    this.#seen ||= entries.length > 0;
  }
}

/** (systemd.time(7): `@` and seconds) */
function sinceWords(since: string | undefined): readonly string[] {
  return since === undefined ? [] : [`--since=@${Math.floor(Date.parse(since) / 1000)}`];
}

/** A line of the journal as `corral logs` shows it, and the place where it is found again. */
type JournalEntry = LogLine & { readonly cursor: string };

/**
 * What journalctl prints as JSON. (journalctl(1), -o json; systemd.journal-fields(7)) Lines of our own programs
 * are JSON and stay as they are; those of others get what they lack: when, and who said it.
 */
export function readEntries(text: string, node: string): readonly JournalEntry[] {
  return text.split('\n').flatMap((line): JournalEntry[] => {
    if (line === '') return [];
    const entry = JSON.parse(line) as Readonly<Record<string, unknown>>;
    const message = messageOf(entry['MESSAGE']);
    // Microseconds since 1970.
    const time = new Date(Math.floor(Number(entry['__REALTIME_TIMESTAMP']) / 1000)).toISOString();
    const pid = messageOf(entry['_PID']);
    const who = `${messageOf(entry['SYSLOG_IDENTIFIER'])}${pid === '' ? '' : `[${pid}]`}`;
    const shown = message.startsWith('{"') ? message : `${time} ${who}: ${message}`;
    return [{ node, text: shown, time, cursor: messageOf(entry['__CURSOR']) }];
  });
}

/** An array of bytes where it is not UTF-8. */
function messageOf(message: unknown): string {
  if (typeof message === 'string') return message;
  if (!Array.isArray(message)) return '';
  const list: readonly unknown[] = message;
  // The last one of a field that is there several times counts.
  return list.every((one) => typeof one === 'number')
    ? Buffer.from(list).toString('utf8')
    : messageOf(list.at(-1));
}
