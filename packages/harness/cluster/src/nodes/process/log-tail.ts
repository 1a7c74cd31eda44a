// Reads a log file incrementally as lines, even if the file appears later, or is rotated, truncated
// or replaced. Only one chunk and one partial line are kept in memory.
import { LineSplitter, estimateLineTimes, formatDropNotice } from '@corral/kit';
import type { WriteTime } from '@corral/kit';
import { chunkBytes } from '../../model/logs/last-lines.js';
import type { LogQuery, LogSource } from '../access/access.js';
import { readAllLines, parseLogTime } from '../access/log-lines.js';
import type { LogLine } from '../access/log-lines.js';
import { openLogFile } from './log-file.js';
import type { LogFile } from './log-file.js';
import { findLogStart } from './log-start.js';

/** The text of a line, and the offset after that text. */
type RawLine = { readonly text: string; readonly end: number };

export class LogTail implements LogSource {
  readonly node: string;
  readonly #path: string;
  readonly #open: typeof openLogFile;
  /** Limits which of the existing lines the first read returns. Lines written later are all returned. */
  #history: Pick<LogQuery, 'since' | 'last'> | undefined;
  #offset = 0;
  /**
   * The log's end offset when the current series of `next` calls began. On reaching this offset, `next`
   * returns an empty batch, and leaves any newer data for the following calls.
   */
  #snapshotEnd: number | undefined;
  #inode: number | undefined;
  #splitter = new LineSplitter();
  /** The offset at which the line in `#splitter` starts. */
  #lineStart = 0;
  /** The write times as of the last read that ended in the middle of a line. */
  #remainderWriteTimes: readonly WriteTime[] = [];
  #lastTimestamp = '';

  constructor(
    node: string,
    path: string,
    history: Pick<LogQuery, 'since' | 'last'> = {},
    openFile = openLogFile,
  ) {
    this.node = node;
    this.#path = path;
    this.#history = history;
    this.#open = openFile;
  }

  get seen(): boolean {
    return this.#inode !== undefined;
  }

  async next(): Promise<readonly LogLine[]> {
    const history = this.#history ?? {};
    this.#history = undefined;
    for (;;) {
      // Ignore a failure to open this log, so that the caller keeps streaming its other logs. The next call
      // tries again.
      const file = await this.#open(this.#path).catch(() => undefined);
      if (file === undefined) return [];
      try {
        await this.#seek(file, history);
        const lines = await this.#readBatch(file);
        if (lines !== undefined) return this.#toLogLines(lines, () => file.getWriteTimes());
      } finally {
        file.close();
      }
    }
  }

  more(): Promise<readonly LogLine[]> {
    return readAllLines(this);
  }

  remainder(): readonly LogLine[] {
    const text = this.#splitter.rest();
    this.#lineStart = this.#offset;
    return text === ''
      ? []
      : this.#toLogLines([{ text, end: this.#offset }], () => this.#remainderWriteTimes);
  }

  /** Drops the buffered partial line. The file itself is not kept open between calls. */
  close(): void {
    this.#splitter = new LineSplitter();
  }

  /**
   * Sets the read position if the file is new or has shrunk. A truncated or replaced file is read from its
   * start.
   */
  async #seek(file: LogFile, history: Pick<LogQuery, 'since' | 'last'>): Promise<void> {
    const isSameFile = file.inode === this.#inode;
    if (isSameFile && file.end >= this.#offset) return;
    this.#inode = file.inode;
    this.#snapshotEnd = undefined;
    this.#splitter = new LineSplitter();
    const start = isSameFile
      ? { offset: file.currentStart, time: '' }
      : await findLogStart(file, history);
    ({ offset: this.#offset, time: this.#lastTimestamp } = start);
    this.#lineStart = this.#offset;
  }

  /**
   * Reads the next batch of lines. Returns undefined if the file changed during the read, and must be opened
   * again.
   */
  async #readBatch(file: LogFile): Promise<readonly RawLine[] | undefined> {
    const end = Math.min((this.#snapshotEnd ??= file.end), file.end);
    if (this.#offset < Math.min(file.start, end)) {
      const lines = [
        { text: this.#splitter.rest(), end: this.#offset },
        { text: formatDropNotice(file.start - this.#offset), end: file.start },
      ];
      this.#offset = file.start;
      this.#lineStart = file.start;
      return lines.filter(({ text }) => text !== '');
    }
    const buffer = Buffer.alloc(Math.max(0, Math.min(chunkBytes, end - this.#offset)));
    while (this.#offset < end) {
      const length = Math.min(buffer.length, end - this.#offset);
      const bytesRead = await file.read(buffer, length, this.#offset);
      if (bytesRead === 0) return undefined;
      this.#offset += bytesRead;
      const lines: RawLine[] = [];
      for (const { text, bytes } of this.#splitter.push(buffer.subarray(0, bytesRead))) {
        this.#lineStart += bytes;
        if (text !== '') lines.push({ text, end: this.#lineStart - 1 });
      }
      if (this.#lineStart < this.#offset) this.#remainderWriteTimes = file.getWriteTimes();
      if (lines.length > 0) return lines;
    }
    this.#snapshotEnd = undefined;
    return [];
  }

  #toLogLines(
    lines: readonly RawLine[],
    getWriteTimes: () => readonly WriteTime[],
  ): readonly LogLine[] {
    const timestamps = lines.map(({ text }) => parseLogTime(text));
    const estimates = timestamps.includes(undefined)
      ? estimateLineTimes(
          lines.map(({ end }, i) => ({ end, timestamp: toWallTime(timestamps[i]) })),
          getWriteTimes(),
          toWallTime(this.#lastTimestamp),
        )
      : [];
    return lines.map(({ text }, i) => {
      this.#lastTimestamp = timestamps[i] ?? this.#lastTimestamp;
      const estimate = timestamps[i] === undefined ? estimates[i] : undefined;
      const time = estimate === undefined ? this.#lastTimestamp : new Date(estimate).toISOString();
      return { node: this.node, text, time };
    });
  }
}

function toWallTime(timestamp: string | undefined): number | undefined {
  const time = Date.parse(timestamp ?? '');
  return Number.isNaN(time) ? undefined : time;
}
