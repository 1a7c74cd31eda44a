// Formats times and durations for display. Does no I/O.
export const second = 1_000;
export const minute = 60 * second;
export const hour = 60 * minute;
export const day = 24 * hour;

/**
 * Formats a local time as "14:05", "14:05:10" or "14:05:10.250". `step` is the resolution in
 * milliseconds. A step of a day or more shows the date instead.
 */
export function formatClockTime(timestamp: number, step = second): string {
  const time = new Date(timestamp);
  const pad = (value: number): string => String(value).padStart(2, '0');
  if (step >= day) return time.toLocaleDateString('en', { month: 'short', day: 'numeric' });
  const hours = `${pad(time.getHours())}:${pad(time.getMinutes())}`;
  if (step >= minute) return hours;
  const seconds = `${hours}:${pad(time.getSeconds())}`;
  return step >= second ? seconds : `${seconds}.${String(time.getMilliseconds()).padStart(3, '0')}`;
}

/** Formats a time of day, preceded by the date if it is not today. */
export function formatTimestamp(timestamp: number, now: number): string {
  const isToday = new Date(timestamp).toDateString() === new Date(now).toDateString();
  return `${isToday ? '' : `${formatClockTime(timestamp, day)}, `}${formatClockTime(timestamp)}`;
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
