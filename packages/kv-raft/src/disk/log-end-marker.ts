// Records how far the log has reached, in the name of an empty file outside the log directory. A log
// that has lost its newest segment, or was replaced by an older copy, is valid in itself. Only this
// marker shows that it was once longer.
import { join } from 'node:path';
import { SerialQueue, systemErrorCode } from '@corral/kit';
import type { DiskFs, ReaderFs } from './disk-fs.js';

export type LogEnd = {
  /** The number of the newest segment. */
  readonly segment: number;
  /** How many records were durable, counted from the creation of the log. */
  readonly records: number;
};

export function logEndMarkerName({ segment, records }: LogEnd): string {
  const hex = (value: number): string => value.toString(16).padStart(16, '0');
  return `log-end-${hex(segment)}-${hex(records)}`;
}

/** Returns undefined if there is no marker, as in a new member or the data of an older release. */
export async function readLogEnd(fs: ReaderFs, memberDir: string): Promise<LogEnd | undefined> {
  for (const name of (await fs.list(memberDir)).sort().reverse()) {
    const [, segment, records] = /^log-end-([0-9a-f]{16})-([0-9a-f]{16})$/.exec(name) ?? [];
    if (segment !== undefined && records !== undefined)
      return { segment: parseInt(segment, 16), records: parseInt(records, 16) };
  }
  return undefined;
}

/**
 * Moves the marker in the background. It is a lower bound, so an update that fails or is lost in a
 * crash does no harm, and no write waits for one.
 */
export class LogEndMarker {
  readonly #fs: DiskFs;
  readonly #dir: string;
  #end: LogEnd | undefined;
  readonly #updates = new SerialQueue();

  constructor(fs: DiskFs, memberDir: string, end: LogEnd | undefined) {
    this.#fs = fs;
    this.#dir = memberDir;
    this.#end = end;
  }

  /** All records up to `end` must be durable already. */
  advance(end: LogEnd, { sync }: { readonly sync: boolean }): void {
    this.#updates
      .run(async () => {
        await this.#move(end);
        if (sync) await this.#fs.syncDirectory(this.#dir);
      })
      .catch((error: unknown) => {
        // The marker was deleted, so the next update creates a new one.
        if (systemErrorCode(error) === 'ENOENT') this.#end = undefined;
      });
  }

  close(): Promise<unknown> {
    return this.#updates.idle();
  }

  async #move(end: LogEnd): Promise<void> {
    const path = join(this.#dir, logEndMarkerName(end));
    if (this.#end === undefined) await (await this.#fs.open(path, 'create')).close();
    else if (this.#end.records < end.records)
      await this.#fs.rename(join(this.#dir, logEndMarkerName(this.#end)), path);
    this.#end = end;
  }
}
