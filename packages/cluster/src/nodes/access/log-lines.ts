// Parses the timestamps of log lines, and merges several logs in time order.

export type LogLine = {
  readonly node: string;
  readonly text: string;
  /** An ISO 8601 time. A line without a timestamp inherits the time of the last line before it that has one. */
  readonly time: string;
};

/**
 * Parses the timestamp that Corral's programs and etcd write at the start of a line. Returns
 * undefined for other lines.
 */
export function timeOf(text: string): string | undefined {
  // Other programs may write timestamps too, but only the time zone of these formats is known.
  const own = /^\{"time":"([^"]+)"/.exec(text)?.[1];
  if (own !== undefined) return own;
  // The format of etcd 3.4's first lines. The time is in UTC unless the node has another time zone.
  const [, day, clock] = /^([\d-]{10}) ([\d:]{8}\.\d{3})\d{3} [A-Z] \| /.exec(text) ?? [];
  if (day !== undefined) return `${day}T${clock}Z`;
  const [, iso, seconds] = /^\{"level":"\w+","ts":(?:"([^"]+)"|([\d.]+))/.exec(text) ?? [];
  const time = new Date(iso ?? Number(seconds) * 1_000);
  return Number.isNaN(time.getTime()) ? undefined : time.toISOString();
}

/** Reads all the lines that are currently in a log. */
export async function allOf(log: {
  next(): Promise<readonly LogLine[]>;
}): Promise<readonly LogLine[]> {
  const pieces: (readonly LogLine[])[] = [];
  for (;;) {
    const piece = await log.next();
    if (piece.length === 0) return pieces.flat();
    pieces.push(piece);
  }
}

/**
 * Merges logs in time order. The lines of each log keep their order, and ties go to the log that is
 * listed first.
 */
export function mergeByTime<Line extends LogLine>(
  logs: readonly (readonly Line[])[],
): readonly Line[] {
  return mergePieces(logs, () => false).merged;
}

/**
 * Merges batches of lines in time order until one batch runs out, because the next batch of that
 * log may hold older lines than the rest of the others. `consumed` is the number of lines merged
 * from each batch.
 */
export function mergeToFirstEnd<Line extends LogLine>(
  pieces: readonly (readonly Line[])[],
): Merged<Line> {
  return mergePieces(pieces, (piece, taken) => taken === piece.length);
}

type Merged<Line> = { readonly merged: readonly Line[]; readonly taken: readonly number[] };

function mergePieces<Line extends LogLine>(
  pieces: readonly (readonly Line[])[],
  isOver: (piece: readonly Line[], taken: number) => boolean,
): Merged<Line> {
  const taken = pieces.map(() => 0);
  const merged: Line[] = [];
  for (;;) {
    let first: { readonly line: Line; readonly index: number } | undefined;
    for (let index = 0; index < pieces.length; index += 1) {
      const line = pieces[index]?.[taken[index] ?? 0];
      if (line === undefined) continue;
      if (first === undefined || line.time < first.line.time) first = { line, index };
    }
    if (first === undefined) return { merged, taken };
    merged.push(first.line);
    const count = (taken[first.index] ?? 0) + 1;
    taken[first.index] = count;
    if (isOver(pieces[first.index] ?? [], count)) return { merged, taken };
  }
}
