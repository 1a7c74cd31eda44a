// Reads a container's systemd journal as log lines. A running container runs journalctl itself.
// Otherwise the journal is copied into a temporary container of the same image, and read there.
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
  /**
   * The labels of the temporary container that reads a stopped node's journal. They identify its
   * cluster if it is left behind.
   */
  readonly labels: Readonly<Record<string, string>>;
};

/**
 * The journalctl flags for JSON output. Without `-a`, long fields are omitted. `--output-fields`
 * drops the unused fields, which are several times as long as the messages. (journalctl(1),
 * --output=json)
 */
const asJson = [
  '-q',
  '-a',
  '--no-pager',
  '-o',
  'json',
  '--output-fields=MESSAGE,_PID,SYSLOG_IDENTIFIER',
];
/** When a tail has a filter, this many lines are read first. The number is quadrupled until enough lines match. */
const searchedLines = 1_000;
/** Backpressure pauses journalctl while this many lines are unread. */
const unreadMax = 10_000;
/** Runs journalctl, and kills it when stdin closes. That happens however the reader exits. */
const whileRead = 'journalctl "$@" & journal=$!; cat >/dev/null; kill "$journal"';
const retryMs = 500;
/** Exit codes from this value up mean that the program could not be started or was killed. */
const notRun = 126;
/** Docker reports a container as running for a moment after its processes have died. */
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
    // Read at least one entry, because a follower needs the cursor at the end of the journal.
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

  /** Lists the units in the journal, except for scopes and slices, which run no programs of their own. */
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

  /** Runs journalctl in the node. Returns undefined if that fails because the node has stopped or been paused. */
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

  /**
   * Runs journalctl in a temporary container. The output goes to a file, because the last output of
   * a container that exits quickly can be lost.
   */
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

/** Whether the container has been removed or not yet created. */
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

/** Follows a node's journal. When the node restarts, even as another container, it resumes from the last entry. */
class FollowedJournal implements LogSource {
  readonly #options: JournalOptions;
  readonly #words: readonly string[];
  readonly #atRest: () => Promise<readonly JournalEntry[]>;
  #lines: JournalEntry[] = [];
  /**
   * Whether the last call to `next` returned all buffered lines, so that the following call must
   * return an empty batch.
   */
  #isTold = false;
  /** Resumes journalctl's output. Set only while backpressure has paused it. */
  #onRoom: (() => void) | undefined;
  #cursor: string | undefined;
  #seen = false;
  #isClosed = false;
  /** The stdin of the running follow script. Ending it stops journalctl. Undefined while none is running. */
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
      // The node is not running. Read its history on the first attempt only, and then wait for it
      // to start.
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
    // Do not limit the line length, because a truncated JSON entry cannot be parsed.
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

/** Builds the `--since` flag from an ISO 8601 time. (systemd.time(7): `@` and seconds) */
function sinceWords(since: string | undefined): readonly string[] {
  return since === undefined ? [] : [`--since=@${Math.floor(Date.parse(since) / 1000)}`];
}

/** A journal entry as `corral logs` shows it, with the cursor that locates it in the journal. */
type JournalEntry = LogLine & { readonly cursor: string };

/**
 * Parses journalctl's JSON output. (journalctl(1), -o json; systemd.journal-fields(7)) Corral's
 * programs log JSON, which is left unchanged. Other messages are prefixed with their time and
 * source.
 */
export function readEntries(text: string, node: string): readonly JournalEntry[] {
  return text.split('\n').flatMap((line): JournalEntry[] => {
    if (line === '') return [];
    const entry = JSON.parse(line) as Readonly<Record<string, unknown>>;
    const message = messageOf(entry['MESSAGE']);
    // The timestamp is in microseconds since the Unix epoch.
    const time = new Date(Math.floor(Number(entry['__REALTIME_TIMESTAMP']) / 1000)).toISOString();
    const pid = messageOf(entry['_PID']);
    const who = `${messageOf(entry['SYSLOG_IDENTIFIER'])}${pid === '' ? '' : `[${pid}]`}`;
    const shown = message.startsWith('{"') ? message : `${time} ${who}: ${message}`;
    return [{ node, text: shown, time, cursor: messageOf(entry['__CURSOR']) }];
  });
}

/** Decodes a journal field. journalctl prints a value that is not valid UTF-8 as an array of bytes. */
function messageOf(message: unknown): string {
  if (typeof message === 'string') return message;
  if (!Array.isArray(message)) return '';
  const list: readonly unknown[] = message;
  // An array of other values means that the field occurs several times. Use its last value.
  return list.every((one) => typeof one === 'number')
    ? Buffer.from(list).toString('utf8')
    : messageOf(list.at(-1));
}
