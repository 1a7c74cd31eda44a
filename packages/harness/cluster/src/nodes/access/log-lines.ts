// Parses the timestamps of log lines, and merges several logs in time order.

export type LogLine = {
  readonly node: string;
  readonly text: string;
  /**
   * An ISO 8601 time. A line without a timestamp has the time at which it was written. If that is unknown, it
   * has the previous timestamp, or an empty string.
   */
  readonly time: string;
};

/**
 * Parses the timestamp that Corral's programs and etcd write at the start of a line. Returns
 * undefined for other lines.
 */
export function parseLogTime(text: string): string | undefined {
  // Parse only the formats below, because the time zone of other programs' timestamps is unknown.
  const corralTime = /^\{"time":"([^"]+)"/.exec(text)?.[1];
  if (corralTime !== undefined) return corralTime;
  // etcd 3.4 uses this format for its first lines. Assume UTC, which holds unless the node has
  // another time zone.
  const [, day, timeOfDay] = /^([\d-]{10}) ([\d:]{8}\.\d{3})\d{3} [A-Z] \| /.exec(text) ?? [];
  if (day !== undefined) return `${day}T${timeOfDay}Z`;
  const [, iso, seconds] = /^\{"level":"\w+","ts":(?:"([^"]+)"|([\d.]+))/.exec(text) ?? [];
  const time = new Date(iso ?? Number(seconds) * 1_000);
  return Number.isNaN(time.getTime()) ? undefined : time.toISOString();
}

export async function readAllLines(log: {
  next(): Promise<readonly LogLine[]>;
}): Promise<readonly LogLine[]> {
  const batches: (readonly LogLine[])[] = [];
  for (;;) {
    const batch = await log.next();
    if (batch.length === 0) return batches.flat();
    batches.push(batch);
  }
}

/**
 * Merges logs in time order. The lines of each log keep their order, and ties go to the log that is
 * listed first.
 */
export function mergeByTime<Line extends LogLine>(
  logs: readonly (readonly Line[])[],
): readonly Line[] {
  return mergeBatches(logs, () => false).merged;
}

/**
 * Merges one batch from each log in time order. Stops as soon as a batch is used up, because that
 * log's next batch may contain older lines than those left in the other batches. `consumed` counts
 * the lines merged from each batch.
 */
export function mergeUntilBatchEnds<Line extends LogLine>(
  batches: readonly (readonly Line[])[],
): MergeResult<Line> {
  return mergeBatches(batches, (batch, consumed) => consumed === batch.length);
}

type MergeResult<Line> = { readonly merged: readonly Line[]; readonly consumed: readonly number[] };

function mergeBatches<Line extends LogLine>(
  batches: readonly (readonly Line[])[],
  shouldStop: (batch: readonly Line[], consumed: number) => boolean,
): MergeResult<Line> {
  const consumed = batches.map(() => 0);
  const merged: Line[] = [];
  for (;;) {
    let oldest: { readonly line: Line; readonly index: number } | undefined;
    for (let index = 0; index < batches.length; index += 1) {
      const line = batches[index]?.[consumed[index] ?? 0];
      if (line === undefined) continue;
      if (oldest === undefined || line.time < oldest.line.time) oldest = { line, index };
    }
    if (oldest === undefined) return { merged, consumed };
    merged.push(oldest.line);
    const count = (consumed[oldest.index] ?? 0) + 1;
    consumed[oldest.index] = count;
    if (shouldStop(batches[oldest.index] ?? [], count)) return { merged, consumed };
  }
}
