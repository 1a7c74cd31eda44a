// Reads a log file incrementally as lines, even if the file appears later, or is rotated, truncated
// or replaced. Only one chunk and one partial line are kept in memory.
import { LineSplitter } from '@corral/kit';
import { formatDropNotice } from '@corral/kit/internal';
import { chunkBytes } from '../../model/logs/last-lines.js';
import type { LogQuery, LogSource } from '../access/access.js';
import { readAllLines, parseLogTime } from '../access/log-lines.js';
import type { LogLine } from '../access/log-lines.js';
import { openLogFile } from './log-file.js';
import type { LogFile } from './log-file.js';
import { findLogStart } from './log-start.js';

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
  #time = '';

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
        const texts = await this.#readBatch(file);
        if (texts !== undefined) return texts.map((text) => this.#toLogLine(text));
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
    return text === '' ? [] : [this.#toLogLine(text)];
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
    ({ offset: this.#offset, time: this.#time } = start);
  }

  /**
   * Reads the next batch of lines. Returns undefined if the file changed during the read, and must be opened
   * again.
   */
  async #readBatch(file: LogFile): Promise<readonly string[] | undefined> {
    const end = Math.min((this.#snapshotEnd ??= file.end), file.end);
    if (this.#offset < Math.min(file.start, end)) {
      const texts = [this.#splitter.rest(), formatDropNotice(file.start - this.#offset)];
      this.#offset = file.start;
      return texts.filter((text) => text !== '');
    }
    const buffer = Buffer.alloc(Math.max(0, Math.min(chunkBytes, end - this.#offset)));
    while (this.#offset < end) {
      const length = Math.min(buffer.length, end - this.#offset);
      const bytesRead = await file.read(buffer, length, this.#offset);
      if (bytesRead === 0) return undefined;
      this.#offset += bytesRead;
      const lines = this.#splitter.push(buffer.subarray(0, bytesRead));
      const texts = lines.map(({ text }) => text).filter((text) => text !== '');
      if (texts.length > 0) return texts;
    }
    this.#snapshotEnd = undefined;
    return [];
  }

  #toLogLine(text: string): LogLine {
    this.#time = parseLogTime(text) ?? this.#time;
    return { node: this.node, text, time: this.#time };
  }
}
