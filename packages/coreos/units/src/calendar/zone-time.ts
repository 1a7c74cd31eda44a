// Converts between instants and wall-clock times in a time zone. Both are in microseconds since the
// Unix epoch. A wall-clock time is encoded as if it were UTC.
import { readLinkTarget, resolveInRoot } from '../files/root-paths.js';

const formats = new Map<string, Intl.DateTimeFormat>();

export function toWallTime(instantUs: number, zone: string): number {
  return instantUs + offsetUs(instantUs, zone);
}

/**
 * Returns the first instant after `afterUs` at which the clock shows `wallUs`. Daylight saving time
 * can repeat a wall-clock time or skip it. Returns undefined if there is no such instant.
 */
export function toInstant(wallUs: number, zone: string, afterUs: number): number | undefined {
  const dayUs = 86_400_000_000;
  const candidates = [wallUs - dayUs, wallUs + dayUs]
    .map((nearbyUs) => wallUs - offsetUs(nearbyUs, zone))
    .filter((instant) => toWallTime(instant, zone) === wallUs)
    .sort((a, b) => a - b);
  return candidates.find((instant) => instant > afterUs);
}

function offsetUs(instantUs: number, zone: string): number {
  if (zone === 'UTC') return 0;
  const seconds = Math.floor(instantUs / 1_000_000);
  const fields = new Map(
    getFormat(zone)
      .formatToParts(seconds * 1000)
      .map(({ type, value }) => [type, Number(value)]),
  );
  const field = (type: Intl.DateTimeFormatPartTypes): number => fields.get(type) ?? 0;
  const wall = Date.UTC(
    field('year'),
    field('month') - 1,
    field('day'),
    field('hour'),
    field('minute'),
    field('second'),
  );
  return wall * 1000 - seconds * 1_000_000;
}

function getFormat(zone: string): Intl.DateTimeFormat {
  const cached = formats.get(zone);
  if (cached !== undefined) return cached;
  const numeric = 'numeric';
  const format = new Intl.DateTimeFormat('en-US', {
    timeZone: zone,
    hourCycle: 'h23',
    year: numeric,
    month: numeric,
    day: numeric,
    hour: numeric,
    minute: numeric,
    second: numeric,
  });
  formats.set(zone, format);
  return format;
}

export function isValidTimeZone(name: string): boolean {
  try {
    new Intl.DateTimeFormat('en', { timeZone: name });
    return true;
  } catch {
    return false;
  }
}

/** Returns the node's time zone, taken from the target of its /etc/localtime link. (localtime(5)) */
export function readLocalTimeZone(root: string): string {
  const name = /\/zoneinfo\/(.+)$/.exec(readLocaltimeLink(root) ?? '')?.[1];
  return name !== undefined && isValidTimeZone(name) ? name : 'UTC';
}

function readLocaltimeLink(root: string): string | undefined {
  try {
    return readLinkTarget(resolveInRoot(root, '/etc/localtime', { followLast: false }));
  } catch {
    // Resolving the path throws if /etc is a symlink loop.
    return undefined;
  }
}
