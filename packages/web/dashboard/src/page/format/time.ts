// Formats times and durations for display. Times are in UTC, like those of `corral logs`, of the
// log lines' own text and of the Raft trace. Does no I/O.
export const second = 1_000;
export const minute = 60 * second;
export const hour = 60 * minute;
export const day = 24 * hour;

const dateFormat = new Intl.DateTimeFormat('en', {
  month: 'short',
  day: 'numeric',
  timeZone: 'UTC',
});

/**
 * Formats a time as "14:05", "14:05:10" or "14:05:10.250". `step` is the resolution in
 * milliseconds. A step of a day or more shows the date instead.
 */
export function formatClockTime(timestamp: number, step = second): string {
  if (step >= day) return dateFormat.format(timestamp);
  const timeOfDay = new Date(timestamp).toISOString().slice(-13, -1);
  return timeOfDay.slice(0, step >= minute ? 5 : step >= second ? 8 : undefined);
}

/** Formats a time of day, preceded by the date if it is not today. */
export function formatTimestamp(timestamp: number, now: number, step = second): string {
  const isToday = Math.floor(timestamp / day) === Math.floor(now / day);
  return `${isToday ? '' : `${formatClockTime(timestamp, day)}, `}${formatClockTime(timestamp, step)}`;
}

/** Formats a duration such as "33 ms", "1.4 s", "2 min 5 s", "3 h 20 min" or "5 d 3 h". */
export function formatDuration(ms: number): string {
  if (ms < second) return `${Math.round(ms)} ms`;
  if (ms < minute) return `${Number((ms / second).toFixed(1))} s`;
  const roundedMs = Math.round(ms / second) * second;
  const [majorMs, majorUnit, minorMs, minorUnit] =
    roundedMs >= day
      ? ([day, 'd', hour, 'h'] as const)
      : roundedMs >= hour
        ? ([hour, 'h', minute, 'min'] as const)
        : ([minute, 'min', second, 's'] as const);
  const minorCount = Math.floor((roundedMs % majorMs) / minorMs);
  return `${Math.floor(roundedMs / majorMs)} ${majorUnit}${minorCount === 0 ? '' : ` ${minorCount} ${minorUnit}`}`;
}

/** Formats the time until `deadline`, rounded up to whole seconds so that it counts down evenly. */
export function formatRemaining(deadline: number, now: number): string {
  const seconds = Math.ceil((deadline - now) / second);
  return seconds <= 0 ? '0 s' : formatDuration(seconds * second);
}
