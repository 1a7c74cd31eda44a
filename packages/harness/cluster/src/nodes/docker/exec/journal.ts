// Reads a container's systemd journal as log lines. A running container runs journalctl itself.
// Otherwise the journal is copied into a temporary container of the same image, and read there.
import { PassThrough, Writable } from 'node:stream';
import type Docker from 'dockerode';
import { createContainer, engineErrorMessage, engineStatusCode } from '@corral/images/engine';
import { ClusterError, LineSplitter, systemClock, tryOrUndefined } from '@corral/kit';
import type { TailOptions, LogQuery, LogSource } from '../../access/access.js';
import { readAllLines } from '../../access/log-lines.js';
import type { LogLine } from '../../access/log-lines.js';
import { readSingleFile } from '../archive/tar.js';
import { collectOutput } from './exec.js';
import { execStreaming } from './streaming-exec.js';

type JournalOptions = {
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
const jsonFlags = [
  '-q',
  '-a',
  '--no-pager',
  '-o',
  'json',
  '--output-fields=MESSAGE,_PID,SYSLOG_IDENTIFIER',
];
/**
 * The number of lines to read first when a tail has a filter. It is multiplied by four until enough
 * lines match.
 */
const initialSearchLines = 1_000;
/** At this many unread lines, backpressure pauses journalctl. */
const bufferedLinesMax = 10_000;
/**
 * Runs journalctl, and kills it when stdin closes. Stdin closes even if the reader crashes, so
 * journalctl is never left running.
 */
const followScript = 'journalctl "$@" & journal=$!; cat >/dev/null; kill "$journal"';
const retryMs = 500;
/** Exit codes from this value up mean that the program could not be started or was killed. */
const abnormalExitCodeMin = 126;
/**
 * How long and how often to retry a failed read. Docker still reports a container as running for a
 * moment after its processes have died.
 */
const [exitGraceMs, exitPollMs] = [2_000, 50];
const journalDir = '/var/log/journal';

export class Journal {
  readonly #options: JournalOptions;

  constructor(options: JournalOptions) {
    this.#options = options;
  }

  open(query: LogQuery): LogSource {
    const args = ['-u', query.unit, ...sinceArgs(query.since)];
    const hasEntries = async (): Promise<boolean> =>
      (await this.#readEntries(['-u', query.unit, '-n', '1'])).length > 0;
    const readHistory = (): Promise<readonly JournalEntry[]> => this.#readHistory(args, query.last);
    return query.follow
      ? new JournalFollower(this.#options, args, readHistory)
      : new JournalSnapshot(readHistory, hasEntries);
  }

  async #readHistory(
    args: readonly string[],
    tail: TailOptions | undefined,
  ): Promise<readonly JournalEntry[]> {
    if (tail === undefined) return this.#readEntries(args);
    const { count, fits: matches } = tail;
    // Read at least one entry even if `count` is 0, because following the log starts at the last entry's
    // cursor.
    let lineCount = Math.max(count, matches === undefined ? 1 : initialSearchLines);
    for (;;) {
      const entries = await this.#readEntries([...args, '-n', String(lineCount)]);
      const isEnough = matches === undefined || entries.filter(matches).length >= count;
      if (isEnough || entries.length < lineCount) return entries;
      lineCount *= 4;
    }
  }

  async lastLines(unit: string, count: number): Promise<readonly string[]> {
    const entries = await this.#readEntries(['-u', unit, '-n', String(count)]);
    return entries.map(({ text }) => text);
  }

  /** Lists the units that have journal entries. Omits scopes and slices, which run no programs of their own. */
  async units(): Promise<readonly string[]> {
    const text = await this.#read(['-q', '--no-pager', '-F', '_SYSTEMD_UNIT']);
    return text.split('\n').filter((name) => /\.(?!scope$|slice$)[a-z]+$/.test(name));
  }

  /**
   * Returns each unit's log by the unit's name, and the whole journal as `journal`. Reads the journal only
   * once, because each read of a stopped node needs a container.
   */
  async readAll(): Promise<ReadonlyMap<string, Buffer>> {
    const output = await this.#read([...jsonFlags, '--output-fields=UNIT,_SYSTEMD_UNIT']);
    const logs = new Map<string, string>();
    for (const { unit, text } of parseUnitEntries(output)) {
      for (const name of unit === '' ? ['journal'] : ['journal', unit])
        logs.set(name, `${logs.get(name) ?? ''}${text}\n`);
    }
    return new Map([...logs].map(([name, text]) => [name, Buffer.from(text)]));
  }

  async #readEntries(args: readonly string[]): Promise<readonly JournalEntry[]> {
    const text = await this.#read([...jsonFlags, ...args]);
    return parseEntries(text, this.#options.node);
  }

  async #read(args: readonly string[]): Promise<string> {
    try {
      const output = this.#options.isRunning ? await this.#readFromRunningNode(args) : undefined;
      return output ?? (await this.#readFromStoppedNode(args));
    } catch (error) {
      if (error instanceof ClusterError) throw error;
      throw journalError(this.#options.node, error);
    }
  }

  /**
   * Runs journalctl on the node, and returns its output. Returns undefined if journalctl fails because the
   * node has stopped or been paused.
   */
  async #readFromRunningNode(args: readonly string[]): Promise<string | undefined> {
    const container = await this.#options.container();
    const options = { environment: {}, cwd: '/', tty: false };
    const deadline = systemClock.now() + exitGraceMs;
    for (;;) {
      const [stdout, stderr] = [collectOutput(Infinity), collectOutput()];
      const stdio = { stdin: undefined, stdout: stdout.stream, stderr: stderr.stream };
      const code = await execStreaming(container, ['journalctl', ...args], stdio, options).catch(
        (error: unknown) => error,
      );
      if (code === 0) return stdout.text();
      if (!canExec(await container.inspect())) return undefined;
      const journalctlFailed = typeof code === 'number' && code < abnormalExitCodeMin;
      if (journalctlFailed || systemClock.now() >= deadline) {
        if (typeof code !== 'number') throw code;
        throw journalError(
          this.#options.node,
          `journalctl exited with ${code}: ${stderr.text().trim()}`,
        );
      }
      await systemClock.sleep(exitPollMs);
    }
  }

  /**
   * Runs journalctl in a temporary container. The output goes to a file, because the last output of
   * a container that exits quickly can be lost.
   */
  async #readFromStoppedNode(args: readonly string[]): Promise<string> {
    const docker = await this.#options.docker();
    const container = await this.#options.container();
    const { Image: image } = await container.inspect();
    const archive = await container.getArchive({ path: journalDir }).catch((error: unknown) => {
      if (engineStatusCode(error) === 404) return undefined;
      throw error;
    });
    if (archive === undefined) return '';
    const reader = await createContainer(
      { docker },
      {
        Image: image,
        Entrypoint: ['sh', '-c', 'exec journalctl -D /journal "$@" >/read 2>&1', 'sh'],
        Cmd: [...args],
        Labels: this.#options.labels,
        NetworkDisabled: true,
      },
    );
    try {
      await reader.putArchive(archive, { path: '/' });
      await reader.start();
      const { StatusCode: code } = (await reader.wait()) as { readonly StatusCode: number };
      const text = await readSingleFile(await reader.getArchive({ path: '/read' }));
      if (code === 0) return text;
      throw journalError(this.#options.node, `journalctl exited with ${code}: ${text.trim()}`);
    } finally {
      await reader.remove({ force: true, v: true });
    }
  }
}

function canExec({ State: state }: Docker.ContainerInspectInfo): boolean {
  return state.Running && !state.Paused;
}

/** Whether the container has been removed, or has not been created yet. */
function isGone(container: Docker.Container): Promise<boolean> {
  return container.inspect().then(
    () => false,
    (error: unknown) => engineStatusCode(error) === 404,
  );
}

function journalError(node: string, cause: unknown): ClusterError {
  const reason = typeof cause === 'string' ? cause : engineErrorMessage(cause);
  return new ClusterError('E_FAILED', `cannot read the journal of ${node}: ${reason}`, { cause });
}

class JournalSnapshot implements LogSource {
  readonly #read: () => Promise<readonly JournalEntry[]>;
  readonly #hasEntries: () => Promise<boolean>;
  #isRead = false;
  #seen = false;

  constructor(read: () => Promise<readonly JournalEntry[]>, hasEntries: () => Promise<boolean>) {
    this.#read = read;
    this.#hasEntries = hasEntries;
  }

  get seen(): boolean {
    return this.#seen;
  }

  async next(): Promise<readonly LogLine[]> {
    if (this.#isRead) return [];
    this.#isRead = true;
    const entries = await this.#read();
    this.#seen = entries.length > 0 || (await this.#hasEntries());
    return entries;
  }

  more(): Promise<readonly LogLine[]> {
    return readAllLines(this);
  }

  remainder(): readonly LogLine[] {
    return [];
  }

  close(): void {
    this.#isRead = true;
  }
}

/**
 * Follows a node's journal. Resumes after the last entry when the node restarts, even if its
 * container was replaced.
 */
class JournalFollower implements LogSource {
  readonly #options: JournalOptions;
  readonly #args: readonly string[];
  readonly #readHistory: () => Promise<readonly JournalEntry[]>;
  #lines: JournalEntry[] = [];
  /**
   * True after `next` has returned a non-empty batch. The following call then returns an empty one,
   * to signal that the reader has caught up.
   */
  #isEndOfBatch = false;
  /** Resumes journalctl's output. Set only while backpressure has paused it. */
  #resumeWrite: (() => void) | undefined;
  #cursor: string | undefined;
  #seen = false;
  #isClosed = false;
  /**
   * The stdin of the running `followScript`, or undefined if it is not running. Ending this stream
   * stops journalctl.
   */
  #input: PassThrough | undefined;
  #nextAttemptAt = -Infinity;

  constructor(
    options: JournalOptions,
    args: readonly string[],
    readHistory: () => Promise<readonly JournalEntry[]>,
  ) {
    this.#options = options;
    this.#args = args;
    this.#readHistory = readHistory;
  }

  get seen(): boolean {
    return this.#seen;
  }

  async next(): Promise<readonly LogLine[]> {
    await this.#ensureFollowing();
    if (this.#isEndOfBatch) {
      this.#isEndOfBatch = false;
      return [];
    }
    const lines = this.#lines;
    this.#lines = [];
    this.#isEndOfBatch = lines.length > 0;
    this.#resumeOutput();
    return lines;
  }

  more(): Promise<readonly LogLine[]> {
    return readAllLines(this);
  }

  remainder(): readonly LogLine[] {
    return [];
  }

  close(): void {
    this.#isClosed = true;
    this.#input?.end();
    this.#resumeOutput();
  }

  async #ensureFollowing(): Promise<void> {
    if (this.#isClosed || this.#input !== undefined || systemClock.now() < this.#nextAttemptAt)
      return;
    const isFirst = this.#nextAttemptAt === -Infinity;
    this.#nextAttemptAt = systemClock.now() + retryMs;
    const container = await this.#options.container();
    try {
      await this.#startFollowing(container, isFirst);
    } catch (error) {
      if (await isGone(container)) return;
      throw error instanceof ClusterError ? error : journalError(this.#options.node, error);
    }
  }

  async #startFollowing(container: Docker.Container, isFirst: boolean): Promise<void> {
    if (!canExec(await container.inspect())) {
      // The node is not running. Read its history on the first attempt only, and then wait for it
      // to start.
      if (isFirst) this.#append(await this.#readHistory());
      return;
    }
    const history = isFirst ? await this.#readHistory() : [];
    this.#append(history);
    this.#follow(container);
  }

  #follow(container: Docker.Container): void {
    const input = new PassThrough();
    this.#input = input;
    const filterArgs = this.#cursor === undefined ? this.#args : this.#args.slice(0, 2);
    const positionArgs =
      this.#cursor === undefined ? ['-n', 'all'] : [`--after-cursor=${this.#cursor}`];
    const args = [...jsonFlags, '-f', ...filterArgs, ...positionArgs];
    // Do not limit the line length, because a truncated JSON entry cannot be parsed.
    const splitter = new LineSplitter(Infinity);
    const sink = new Writable({
      write: (data: Buffer, _encoding, done) => {
        const lines = splitter.push(data).map(({ text }) => text);
        this.#append(parseEntries(lines.join('\n'), this.#options.node));
        if (this.#lines.length < bufferedLinesMax || this.#isClosed) done();
        else this.#resumeWrite = done;
      },
    });
    const stdio = { stdin: input, stdout: sink, stderr: collectOutput().stream };
    const options = { environment: {}, cwd: '/', tty: false };
    const command = ['sh', '-c', followScript, 'sh', ...args];
    const onExit = (): void => {
      input.end();
      this.#input = undefined;
      this.#nextAttemptAt = systemClock.now() + retryMs;
    };
    execStreaming(container, command, stdio, options).then(onExit, onExit);
  }

  #resumeOutput(): void {
    const resumeWrite = this.#resumeWrite;
    this.#resumeWrite = undefined;
    resumeWrite?.();
  }

  #append(entries: readonly JournalEntry[]): void {
    for (const entry of entries) this.#lines.push(entry);
    this.#cursor = entries.at(-1)?.cursor ?? this.#cursor;
    this.#seen ||= entries.length > 0;
  }
}

/** See systemd.time(7) for the `@SECONDS` syntax. */
function sinceArgs(since: string | undefined): readonly string[] {
  return since === undefined ? [] : [`--since=@${Math.floor(Date.parse(since) / 1000)}`];
}

type JournalFields = Readonly<Record<string, unknown>>;
type JournalEntry = LogLine & { readonly cursor: string };

/**
 * Parses journalctl's JSON output into log lines. Corral's programs log JSON, which is left
 * unchanged. Other messages are prefixed with their time and source. (journalctl(1), -o json;
 * systemd.journal-fields(7))
 */
export function parseEntries(text: string, node: string): readonly JournalEntry[] {
  const lines = text.split('\n').filter((line) => line !== '');
  return lines.map((line) => ({ node, ...formatEntry(JSON.parse(line) as JournalFields) }));
}

/**
 * Parses journalctl's JSON output into log lines, each with its unit. `unit` is empty for an entry that
 * belongs to no unit, and for journalctl's own warnings about damaged files.
 */
function parseUnitEntries(
  output: string,
): readonly { readonly unit: string; readonly text: string }[] {
  const lines = output.split('\n').filter((line) => line !== '');
  return lines.map((line) => {
    const entry = tryOrUndefined(() => JSON.parse(line) as JournalFields);
    if (entry === undefined) return { unit: '', text: line };
    // Prefer the field UNIT, in which systemd names the unit that one of its own messages is about.
    const unit = decodeField(entry['UNIT'] ?? entry['_SYSTEMD_UNIT']);
    return { unit, text: formatEntry(entry).text };
  });
}

function formatEntry(entry: JournalFields): Omit<JournalEntry, 'node'> {
  const message = decodeField(entry['MESSAGE']);
  // The timestamp is in microseconds since the Unix epoch.
  const time = new Date(Math.floor(Number(entry['__REALTIME_TIMESTAMP']) / 1000)).toISOString();
  const pid = decodeField(entry['_PID']);
  const source = `${decodeField(entry['SYSLOG_IDENTIFIER'])}${pid === '' ? '' : `[${pid}]`}`;
  const formatted = message.startsWith('{"') ? message : `${time} ${source}: ${message}`;
  return { text: formatted, time, cursor: decodeField(entry['__CURSOR']) };
}

/**
 * Converts the value of a journal field to a string. journalctl prints a value that is not valid UTF-8 as an
 * array of bytes.
 */
function decodeField(value: unknown): string {
  if (typeof value === 'string') return value;
  if (!Array.isArray(value)) return '';
  const values: readonly unknown[] = value;
  // An array of numbers holds bytes. Any other array means that the field occurs several times, and
  // its last value is used.
  return values.every((item) => typeof item === 'number')
    ? Buffer.from(values).toString('utf8')
    : decodeField(values.at(-1));
}
