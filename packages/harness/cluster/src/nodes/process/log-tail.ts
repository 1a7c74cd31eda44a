// Reads a log file incrementally as lines, even if the file appears later, is truncated, or is
// replaced. Only one chunk and one partial line are kept in memory.
import { open } from 'node:fs/promises';
import { LineSplitter } from '@corral/kit';
import { chunkBytes } from '../../model/logs/last-lines.js';
import type { LogQuery, LogSource } from '../access/access.js';
import { readAllLines, parseLogTime } from '../access/log-lines.js';
import type { LogLine } from '../access/log-lines.js';
import { findLogStart } from './log-start.js';
import type { LogFile } from './log-start.js';

export class LogTail implements LogSource {
  readonly node: string;
  readonly #path: string;
  readonly #open: (path: string) => Promise<LogFile>;
  /** Limits which of the existing lines the first read returns. Lines written later are all returned. */
  #history: Pick<LogQuery, 'since' | 'last'> | undefined;
  #offset = 0;
  /**
   * The file's size when the current series of `next` calls began. There, `next` returns an empty
   * batch, and leaves appended data for the following calls.
   */
  #snapshotSize: number | undefined;
  #inode: number | undefined;
  #splitter = new LineSplitter();
  #time = '';

  constructor(
    node: string,
    path: string,
    history: Pick<LogQuery, 'since' | 'last'> = {},
    openFile: (path: string) => Promise<LogFile> = open,
  ) {
    this.node = node;
    this.#path = path;
    this.#history = history;
    this.#open = openFile;
  }

  get seen(): boolean {
    return this.#inode !== undefined;
  }

  /** A truncated or replaced file is read from its start. */
  async next(): Promise<readonly LogLine[]> {
    const history = this.#history ?? {};
    this.#history = undefined;
    const file = await this.#open(this.#path).catch(() => undefined);
    if (file === undefined) return [];
    try {
      const { size, ino } = await file.stat();
      if (ino !== this.#inode || size < this.#offset) {
        this.#inode = ino;
        this.#snapshotSize = undefined;
        this.#splitter = new LineSplitter();
        ({ offset: this.#offset, time: this.#time } = await findLogStart(file, size, history));
      }
      const end = (this.#snapshotSize ??= size);
      const buffer = Buffer.alloc(Math.min(chunkBytes, end - this.#offset));
      while (this.#offset < end) {
        const length = Math.min(buffer.length, end - this.#offset);
        const { bytesRead } = await file.read(buffer, 0, length, this.#offset);
        if (bytesRead === 0) break;
        this.#offset += bytesRead;
        const lines = this.#splitter.push(buffer.subarray(0, bytesRead));
        const nonEmptyLines = lines.filter(({ text }) => text !== '');
        if (nonEmptyLines.length > 0) return nonEmptyLines.map(({ text }) => this.#toLogLine(text));
      }
      this.#snapshotSize = undefined;
      return [];
    } finally {
      await file.close();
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

  #toLogLine(text: string): LogLine {
    this.#time = parseLogTime(text) ?? this.#time;
    return { node: this.node, text, time: this.#time };
  }
}
