// Metrics in the Prometheus text exposition format, version 0.0.4. Components record values in
// metric objects that are passed to them, and the /metrics handler renders all of those objects.
import { readFileSync } from 'node:fs';
import { readFile, readdir } from 'node:fs/promises';
import { performance } from 'node:perf_hooks';
import { tryOrUndefined } from '../errors/try-or-undefined.js';

/** The `name="value"` pairs that go between a sample's braces, or '' for no labels. */
type Labels = string;

/**
 * A monotonic counter. It can be exported under several names, because dashboards differ in the
 * name they expect.
 */
export class Counter {
  readonly #names: readonly string[];
  readonly #counts = new Map<Labels, number>();

  constructor(...names: readonly string[]) {
    this.#names = names;
  }

  /** Makes a counter without labels report 0 before its first increment. */
  fromZero(): this {
    this.add('', 0);
    return this;
  }

  add(labels: Labels = '', amount = 1): void {
    this.#counts.set(labels, (this.#counts.get(labels) ?? 0) + amount);
  }

  /** The total across all label sets. */
  get sum(): number {
    return [...this.#counts.values()].reduce((sum, count) => sum + count, 0);
  }

  render(): string[] {
    return this.#names.flatMap((name) => renderMetricFamily(name, 'counter', [...this.#counts]));
  }
}

type Series = { readonly counts: number[]; sum: number; count: number };

/** A histogram of durations, exported in seconds. */
export class DurationHistogram {
  readonly #names: readonly string[];
  readonly #bounds: readonly number[];
  readonly #series = new Map<Labels, Series>();

  /** `bounds`: the upper bounds of the buckets in seconds, ascending. */
  constructor(bounds: readonly number[], ...names: readonly string[]) {
    this.#bounds = bounds;
    this.#names = names;
  }

  /** Makes a histogram without labels report zeros before its first observation. */
  fromZero(): this {
    this.#getOrCreateSeries('');
    return this;
  }

  add(durationMs: number, labels: Labels = ''): void {
    const series = this.#getOrCreateSeries(labels);
    const seconds = durationMs / 1000;
    let bucket = 0;
    while (seconds > (this.#bounds[bucket] ?? Infinity)) bucket += 1;
    if (bucket < series.counts.length) series.counts[bucket] = (series.counts[bucket] ?? 0) + 1;
    series.sum += seconds;
    series.count += 1;
  }

  render(): string[] {
    return this.#names.flatMap((name) => [
      `# TYPE ${name} histogram`,
      ...[...this.#series].flatMap(([labels, series]) => this.#renderSeries(name, labels, series)),
    ]);
  }

  #getOrCreateSeries(labels: Labels): Series {
    let series = this.#series.get(labels);
    if (series === undefined) {
      series = { counts: this.#bounds.map(() => 0), sum: 0, count: 0 };
      this.#series.set(labels, series);
    }
    return series;
  }

  #renderSeries(name: string, labels: Labels, { counts, sum, count }: Series): string[] {
    const labelPrefix = labels === '' ? '' : `${labels},`;
    const labelSuffix = labels === '' ? '' : `{${labels}}`;
    let cumulativeCount = 0;
    const buckets = this.#bounds.map((bound, i) => {
      cumulativeCount += counts[i] ?? 0;
      return `${name}_bucket{${labelPrefix}le="${bound}"} ${cumulativeCount}`;
    });
    return [
      ...buckets,
      `${name}_bucket{${labelPrefix}le="+Inf"} ${count}`,
      `${name}_sum${labelSuffix} ${sum}`,
      `${name}_count${labelSuffix} ${count}`,
    ];
  }
}

/** Returns `count` bucket bounds in seconds, starting at `first` and doubling each time. */
export function exponentialBuckets(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, i) => first * 2 ** i);
}

/** Renders one metric family: the TYPE line and all samples. */
export function renderMetricFamily(
  name: string,
  type: 'counter' | 'gauge',
  samples: readonly (readonly [labels: Labels, value: number])[],
): string[] {
  const lines = samples.map(([labels, value]) => {
    return labels === '' ? `${name} ${value}` : `${name}{${labels}} ${value}`;
  });
  return [`# TYPE ${name} ${type}`, ...lines];
}

/**
 * Collects the standard `process_*` metrics of Prometheus client libraries. Metrics that the system
 * does not provide are omitted (proc(5)).
 */
export async function collectProcessMetrics(): Promise<ReadonlyMap<string, number>> {
  const { user, system } = process.cpuUsage();
  const metrics = new Map([
    ['process_cpu_seconds_total', (user + system) / 1e6],
    ['process_resident_memory_bytes', process.memoryUsage.rss()],
    ['process_start_time_seconds', performance.timeOrigin / 1000],
  ]);
  const openFds = await readdir('/proc/self/fd').catch(() => undefined);
  // Exclude the descriptor that `readdir` itself had open.
  if (openFds !== undefined) metrics.set('process_open_fds', openFds.length - 1);
  const status = await readFile('/proc/self/status', 'utf8').catch(() => '');
  const virtualKib = /^VmSize:\s+(\d+) kB/m.exec(status)?.[1];
  if (virtualKib !== undefined)
    metrics.set('process_virtual_memory_bytes', Number(virtualKib) * 1024);
  const memoryMax = /^Max address space\s+(\d+|unlimited)/m.exec(readLimits())?.[1];
  // The kernel represents "unlimited" as the largest 64-bit number.
  const unlimited = 2 ** 64;
  if (memoryMax !== undefined) {
    metrics.set(
      'process_virtual_memory_max_bytes',
      memoryMax === 'unlimited' ? unlimited : Number(memoryMax),
    );
  }
  const fdLimit = fileDescriptorsMax();
  if (fdLimit !== Infinity) metrics.set('process_max_fds', fdLimit);
  return metrics;
}

/** Returns this process's limit on open file descriptors, or Infinity if the system does not report it. */
export function fileDescriptorsMax(): number {
  return Number(/^Max open files\s+(\d+)/m.exec(readLimits())?.[1] ?? Infinity);
}

/** Returns '' on systems other than Linux. */
function readLimits(): string {
  return tryOrUndefined(() => readFileSync('/proc/self/limits', 'utf8')) ?? '';
}
